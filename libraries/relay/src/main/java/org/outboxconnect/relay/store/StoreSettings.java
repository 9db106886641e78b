package org.outboxconnect.relay.store;

import java.time.Duration;
import java.util.List;

/**
 * The settings that a store needs from its relay.
 *
 * @param table the name of the outbox, exactly as it is configured
 * @param sessionTimeout how long a relay that has stopped responding keeps its buckets, before
 *     other relays can take them over. A bucket is a group of aggregates, and the relays divide the
 *     buckets among themselves
 * @param listens whether the relay waits for the store's notifications of commits, with {@link
 *     StoreSession#awaitCommit}
 * @param readsCreatedAt whether rows must include their creation time
 * @param maxBatchBytes the size limit of one read. A read ends with the event that makes its total
 *     size reach or exceed this limit
 * @param maxEventBytes the size limit of one event. A larger event cannot be sent, so a read
 *     returns {@link EventRow#tooLarge} instead of loading it.
 * @param explicitTopics the topics that an event may name as its destination, instead of having its
 *     topic derived from its aggregate type. A store needs this list only if it tells writers which
 *     topics they may name
 */
public record StoreSettings(
    String table,
    Duration sessionTimeout,
    boolean listens,
    boolean readsCreatedAt,
    long maxBatchBytes,
    long maxEventBytes,
    List<String> explicitTopics) {}
