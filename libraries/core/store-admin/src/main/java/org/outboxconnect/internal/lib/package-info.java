/** Adds the jars of users, such as JDBC drivers, to the class path of a tool. */
@NullMarked
package org.outboxconnect.internal.lib;

import org.jspecify.annotations.NullMarked;
