package org.outboxconnect.client.consumer.internal.pruning;

import java.time.Duration;
import java.util.Optional;

/** The settings of a pruner that decide whether pruning is safe. */
public record PruneTerms(
    Duration keep, Duration margin, boolean offsetsSetBackAccepted, boolean offsetsExpireAccepted) {

  /** The longest that a record may be readable without outliving its inbox row. */
  Duration longestLife() {
    return keep.minus(margin);
  }

  boolean covers(Optional<Duration> life) {
    return life.isPresent() && life.get().compareTo(longestLife()) <= 0;
  }
}
