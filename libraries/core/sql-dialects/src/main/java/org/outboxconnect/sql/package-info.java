/** The dialects and migrations for SQL databases other than PostgreSQL. */
@NullMarked
package org.outboxconnect.sql;

import org.jspecify.annotations.NullMarked;
