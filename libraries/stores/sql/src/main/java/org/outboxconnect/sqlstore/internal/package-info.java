/** The polling store for the databases that have an SqlDialect. */
@NullMarked
package org.outboxconnect.sqlstore.internal;

import org.jspecify.annotations.NullMarked;
