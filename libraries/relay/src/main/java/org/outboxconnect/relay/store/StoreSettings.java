package org.outboxconnect.relay.store;

import java.time.Duration;

/**
 * The relay's settings that concern its store.
 *
 * @param table the outbox, as the user wrote it
 * @param sessionTimeout how long a frozen relay keeps its buckets
 * @param listens whether the store signals commits
 * @param readsCreatedAt whether rows need their time
 * @param maxBatchBytes a read ends with the event that reaches this size
 */
public record StoreSettings(
    String table,
    Duration sessionTimeout,
    boolean listens,
    boolean readsCreatedAt,
    long maxBatchBytes) {}
