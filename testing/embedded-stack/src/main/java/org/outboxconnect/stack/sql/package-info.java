/** MySQL, MariaDB, H2 and SQLite for tests and the demo. The caller supplies their JDBC drivers. */
@NullMarked
package org.outboxconnect.stack.sql;

import org.jspecify.annotations.NullMarked;
