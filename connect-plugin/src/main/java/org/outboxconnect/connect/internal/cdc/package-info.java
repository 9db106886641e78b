/**
 * Internals of {@link org.outboxconnect.connect.OutboxCdcSource}; not API.
 *
 * <p>{@code CdcTask} opens one {@code Session} per connection to the database. A session checks the
 * {@code Database}, decides where to resume ({@code Slot}), and starts a {@code ChangeStream}:
 * Debezium's task or the direct reader. {@code Merge} combines its changes with the {@code
 * FallbackRows}. {@code Probes} checks that the slot skips no outbox. Debezium is used only through
 * Connect's API, except in {@code fast}.
 *
 * <p>Keeping fallback rows in order costs one query per batch while the relay is caught up, and
 * none per batch during a backlog.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc;

import org.jspecify.annotations.NullMarked;
