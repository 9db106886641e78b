package org.outboxconnect.connect.internal.delivery.gate;

import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Settings;

/** What a task knows about the limits of its topics and its producer. Thread-safe. */
public interface KnownLimits {

  /** The assumed maximum difference between the worker's clock and the broker's. */
  long SKEW_MILLIS = 60_000;

  /** Returns a topic's settings without blocking, or null if they are not known. */
  @Nullable Settings settings(String topic);

  /** The size of the largest record that the producer itself accepts. */
  long maxRequestBytes();

  /**
   * Whether a record's timestamp, given as its age, is further in the past or the future than the
   * topic accepts.
   *
   * @param certainty how to allow for a difference between the worker's and the broker's clocks.
   *     Pass 1 to ask whether the age certainly exceeds a limit, and -1 to ask whether it may
   *     exceed a limit
   */
  static boolean isUntimely(Settings settings, long ageMillis, int certainty) {
    long limit = ageMillis < 0 ? settings.maxLeadMillis() : settings.maxAgeMillis();
    return limit < Long.MAX_VALUE
        && Math.abs(ageMillis) - certainty * Math.min(SKEW_MILLIS, limit / 10) > limit;
  }
}
