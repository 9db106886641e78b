/**
 * The polling relay's access to an outbox in the databases that have an {@code SqlDialect}: MySQL,
 * MariaDB, H2 and SQLite.
 */
@NullMarked
package org.outboxconnect.sqlstore.internal;

import org.jspecify.annotations.NullMarked;
