package org.outboxconnect.records.internal.guard;

import java.util.Locale;

/**
 * The rules that an outbox row can break. If a row breaks several rules, only the first violation
 * that is found is reported.
 */
public enum Rule {
  EVENT_ID(Hints.COLUMN),
  AGGREGATE_TYPE(Hints.COLUMN),
  AGGREGATE_TYPE_NOT_LISTED("list the type in aggregate.types"),
  TOPIC_NAME("change topic.pattern and route.topic.replacement"),
  TOPIC_NOT_LISTED("list the topic in explicit.topics, in every relay of this outbox"),
  AGGREGATE_ID(Hints.COLUMN),
  EVENT_TYPE(Hints.COLUMN),
  PAYLOAD(Hints.COLUMN),
  HEADERS(
      "to drop a member, set headers.exclude or headers.include on both OutboxGuard and OutboxHeaders"),
  CREATED_AT("set created.at.header=false on both OutboxGuard and OutboxHeaders"),
  RECORD_SIZE("raise the limits of producer, broker and topic, then payload.max.bytes"),
  PARTITION("add partitions to the topic"),
  TOPIC_LIMIT("raise the topic's max.message.bytes, or set producer.override.compression.type"),
  TOPIC_KEY("give the record a key, or turn the topic's compaction off"),
  TOPIC_TIMESTAMP("correct the timestamp, or raise the topic's limit for it");

  /**
   * Holds a hint that several rules share. The hint cannot be a static field of the enum itself,
   * because an enum's constants cannot refer to a field that is declared after them.
   */
  private static final class Hints {
    static final String COLUMN =
        "no setting accepts this row; OutboxWriter and the constraints of a full installation prevent such rows";
  }

  private final String text = name().toLowerCase(Locale.ROOT).replace('_', '-');

  private final String hint;

  Rule(String hint) {
    this.hint = hint;
  }

  /**
   * Returns advice on how to fix a violation of this rule. Error messages show this text as their
   * hint. The advice does not mention that the event could be quarantined instead.
   */
  public String hint() {
    return hint;
  }

  /**
   * Returns the rule's name as record headers, metrics and error messages show it, such as {@code
   * record-size}.
   */
  @Override
  public String toString() {
    return text;
  }
}
