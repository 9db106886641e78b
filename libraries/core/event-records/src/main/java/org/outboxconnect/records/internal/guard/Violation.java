package org.outboxconnect.records.internal.guard;

/**
 * Why an event can't become a record.
 *
 * @param rule what it breaks
 * @param reason how it breaks the rule, without the event's content
 * @param topic the topic that it would have had, or {@code OutboxRow.topic()} if that name is not
 *     valid in Kafka
 * @param hint what to do, apart from quarantining the event
 */
public record Violation(Rule rule, String reason, String topic, String hint) {

  /**
   * The violation for a binary payload or a tombstone if the connector does not use {@code
   * OutboxConverter}. Any other converter would publish the encoded text of the column {@code
   * payload} instead of the real value.
   */
  public static final Violation NOT_CARRIED =
      new Violation(
          Rule.PAYLOAD,
          "The connector cannot carry a binary payload or a tombstone without OutboxConverter",
          "none",
          "set value.converter=org.outboxconnect.connect.OutboxConverter");

  /** Creates a violation with the rule's own hint. */
  public Violation(Rule rule, String reason, String topic) {
    this(rule, reason, topic, rule.hint());
  }
}
