package org.outboxconnect.client.consumer.internal.pruning;

import java.time.Duration;
import java.util.Optional;

/**
 * The settings of an {@code InboxPruner} that decide whether old inbox rows can be deleted safely.
 */
public record PruneTerms(
    Duration keep, Duration margin, boolean offsetsSetBackAccepted, boolean offsetsExpireAccepted) {

  /**
   * The longest time for which a Kafka record may stay in its topic without outliving its inbox
   * row. This is {@code keep}, the time for which inbox rows are kept, minus the safety margin.
   */
  Duration longestLife() {
    return keep.minus(margin);
  }

  boolean covers(Optional<Duration> life) {
    return life.isPresent() && life.get().compareTo(longestLife()) <= 0;
  }
}
