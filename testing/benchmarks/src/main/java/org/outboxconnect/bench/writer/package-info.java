/**
 * One transaction on one PostgreSQL: what a call of the writer costs beside a plain insert.
 *
 * <p>Events have no headers, and statements are prepared on the server. Each run starts with empty
 * tables, and reports the median of its transactions. No relay runs, so the figures of a transient
 * write omit the later delete of its row. The pipeline benchmark includes that.
 */
@NullMarked
package org.outboxconnect.bench.writer;

import org.jspecify.annotations.NullMarked;
