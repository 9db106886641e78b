/**
 * The three connectors. The two that read a slot have their internals in {@code internal.cdc}.
 *
 * <p>In the polling relay, {@code PollingOutboxTask} calls an {@code Engine}, the polling loop,
 * which reads rows through a {@code StoreSession} and marks those that the broker has acknowledged.
 * {@code GateSender} converts each event to an {@code EventRecord}. The planner's statistics for an
 * outbox table are always stale, so the relay's database session on PostgreSQL disables every query
 * plan but the index scan on {@code position}.
 */
@NullMarked
package org.outboxconnect.connect;

import org.jspecify.annotations.NullMarked;
