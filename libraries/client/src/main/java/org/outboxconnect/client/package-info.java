/**
 * Writes events to the outbox in the caller's transaction, and lets consumers detect duplicates. It
 * uses plain JDBC and starts no thread or pool. Only the methods that take a {@code DataSource}
 * start a transaction.
 *
 * <p>An object payload is serialized when it is passed in, so later changes to the object do not
 * alter the event.
 */
@NullMarked
package org.outboxconnect.client;

import org.jspecify.annotations.NullMarked;
