package org.outboxconnect.diagnosis.internal.status;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The state of one slot's canary. The canary regularly notes a WAL position, and measures how long
 * the slot's consumer takes to confirm that position. The slot's consumer is the relay that reads
 * the slot.
 *
 * <p>By default, the position is the current end of the WAL. The canary can instead be configured
 * to write a logical decoding message, and to note that message's position. With that
 * configuration, the canary can also measure how long the message takes to arrive in Kafka.
 *
 * @param server the name of the monitored server
 * @param slot the name of the slot that the canary measures
 * @param written when the newest position was noted; null before the first one
 * @param confirmedAfter how long the slot's consumer took to confirm a noted position, for the
 *     newest position that it has confirmed; null until a position has been confirmed
 * @param waiting how long the oldest unconfirmed position has waited; zero if all positions are
 *     confirmed
 * @param arrivedAfter the delivery time of the newest message that was seen in Kafka; null if no
 *     message was seen there
 * @param arrivalWaiting the age of the oldest message that has not been seen in Kafka; zero if
 *     there is no such message; null if the monitor does not read Kafka. This age grows if the
 *     slot's consumer confirms messages without publishing them.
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
