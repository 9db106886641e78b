package org.outboxconnect.monitor.status;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The state of one slot's canary. The canary regularly notes a WAL position, and measures how long
 * the slot's consumer takes to confirm that position. By default, the position is the current end
 * of the WAL. The canary can instead be configured to write a logical decoding message, and to note
 * that message's position. It can then also measure how long the message takes to arrive in Kafka.
 *
 * @param server name of the server
 * @param slot its slot
 * @param written when the newest position was noted; null before the first one
 * @param confirmedAfter how long the slot's consumer took to confirm the newest confirmed position;
 *     null until a position has been confirmed
 * @param waiting how long the oldest unconfirmed position has waited; zero if all positions are
 *     confirmed
 * @param arrivedAfter the delivery time of the newest message that was seen in Kafka; null if no
 *     message was seen there
 * @param arrivalWaiting the age of the oldest message that has not been seen in Kafka; zero if
 *     there is no such message; null if the monitor does not read Kafka. It grows if the slot's
 *     consumer confirms messages without publishing them.
 * @param problem why a configured measurement is missing, as a sentence; null if no measurement is
 *     missing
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
