/** The stores for MySQL, MariaDB, H2 and SQLite, on their real servers. */
package org.outboxconnect.it.sql;
