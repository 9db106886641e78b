/** The administration of an SQL store. */
@NullMarked
package org.outboxconnect.sql.internal.admin;

import org.jspecify.annotations.NullMarked;
