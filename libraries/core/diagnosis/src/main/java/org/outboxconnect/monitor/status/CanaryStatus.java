package org.outboxconnect.monitor.status;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The state of one slot's canary.
 *
 * @param server name of the server
 * @param slot its slot
 * @param written when the newest message was written; null before the first one
 * @param confirmedAfter how long the newest confirmed message took; null before the first one
 * @param waiting how long the oldest unconfirmed message has waited; zero if none does
 * @param arrivedAfter how long the newest message took that was seen in Kafka; null if none was
 * @param arrivalWaiting how long the oldest message has waited that was not seen in Kafka, zero if
 *     none does; null if Kafka isn't read. It grows if the slot's consumer confirms messages without publishing them.
 * @param problem why a configured measurement is missing, as a sentence; null if none is
 */
public record CanaryStatus(
    String server,
    String slot,
    @Nullable Instant written,
    @Nullable Duration confirmedAfter,
    Duration waiting,
    @Nullable Duration arrivedAfter,
    @Nullable Duration arrivalWaiting,
    @Nullable String problem) {}
