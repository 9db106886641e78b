/**
 * Writes events to the outbox in the caller's transaction, and lets consumers detect duplicates. It
 * uses plain JDBC and starts no thread, pool or transaction.
 *
 * <p>An object payload is serialized when it is passed in, so later changes to the object do not
 * alter the event.
 */
@NullMarked
package org.outboxconnect.client;

import org.jspecify.annotations.NullMarked;
