package org.outboxconnect.records.internal.guard;

/**
 * Describes why an event cannot be published as a Kafka record.
 *
 * @param rule the rule that the event breaks
 * @param reason how the event breaks the rule. The text does not quote the event's content.
 * @param topic the topic to which the event would have been sent. If that topic is unknown, or its
 *     name would be invalid, the value is a substitute, such as {@code OutboxRow.topic()} or {@code
 *     none}. A substitute serves only for log and error messages.
 * @param hint advice on how to fix the violation. The advice does not include the option of
 *     quarantining the event.
 */
public record Violation(Rule rule, String reason, String topic, String hint) {

  /**
   * The violation for a binary payload or a tombstone if the connector does not use {@code
   * OutboxConverter}. The column {@code payload} stores such a value as encoded text. Any other
   * converter would publish that text instead of the real value.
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
