/** The built-in dialects, the tables, and the statements that client, relay and tools share. */
@NullMarked
package org.outboxconnect.sql.internal;

import org.jspecify.annotations.NullMarked;
