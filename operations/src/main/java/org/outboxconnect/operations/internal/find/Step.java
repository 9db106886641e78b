package org.outboxconnect.operations.internal.find;

import com.fasterxml.jackson.annotation.JsonValue;
import java.time.Instant;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One line of an event's timeline.
 *
 * @param where {@code outbox}, {@code kafka} or {@code consumer}
 * @param name the outbox, the topic or the consumer
 * @param partition with {@code offset}, the position of a copy in Kafka
 * @param next the command with which an operator continues
 */
record Step(
    @Nullable Instant time,
    String where,
    @Nullable String name,
    State state,
    @Nullable Integer partition,
    @Nullable Long offset,
    @Nullable String detail,
    @Nullable String next) {

  /** What has become of the event in one place. */
  enum State {
    PENDING,
    PARKED,
    HELD,
    QUARANTINED,
    DISCARDED,
    RETAINED,
    /** The outbox has no row. */
    ABSENT,
    DELIVERED,
    APPLIED,
    DEAD_LETTER,
    /** A listener has moved the record to a retry topic. */
    RETRYING,
    NOT_REACHED,
    /** A group whose inbox is not known has committed a later offset. */
    PASSED,
    UNKNOWN;

    @JsonValue
    String code() {
      return name().toLowerCase(Locale.ROOT);
    }

    boolean isFailure() {
      return this == DEAD_LETTER || this == RETRYING;
    }

    boolean needsAttention() {
      return Set.of(PARKED, HELD, QUARANTINED, DEAD_LETTER, RETRYING, UNKNOWN).contains(this);
    }
  }

  boolean isAfter(Step other) {
    return time != null && other.time != null && time.isAfter(other.time);
  }

  /** Returns this step with its subject in front of the detail. */
  Step about(String subject) {
    String text = detail == null ? subject : subject + ": " + detail;
    return new Step(time, where, name, state, partition, offset, text, next);
  }

  static Step ofOutbox(
      @Nullable Instant time,
      @Nullable String outbox,
      State state,
      String detail,
      @Nullable String next) {
    return new Step(time, "outbox", outbox, state, null, null, detail, next);
  }

  static Step ofConsumer(
      @Nullable Instant time,
      @Nullable String consumer,
      State state,
      @Nullable String detail,
      @Nullable String next) {
    return new Step(time, "consumer", consumer, state, null, null, detail, next);
  }
}
