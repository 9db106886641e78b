/**
 * The two connectors. {@code OutboxCdcSource} has its internals in {@code internal.cdc}.
 *
 * <p>In the polling relay, {@code PollingOutboxTask} calls an {@code Engine}, which reads rows
 * through a {@code StoreSession} and marks those that the broker has acknowledged. {@code
 * GateSender} converts each event to an {@code EventRecord}. An outbox's statistics are always
 * stale, so the PostgreSQL session disables every query plan but the index scan on {@code
 * position}.
 */
@NullMarked
package org.outboxconnect.connect;

import org.jspecify.annotations.NullMarked;
