package org.outboxconnect.client.internal.event;

import org.outboxconnect.client.internal.Text;
import org.outboxconnect.contract.internal.Limits;
import org.outboxconnect.contract.internal.TopicNaming;
import org.outboxconnect.contract.internal.Topics;

/**
 * Derives a topic name from an aggregate type, with the same pattern as the relay. This class also
 * produces the writer's error messages for an invalid pattern or aggregate type.
 */
public final class TopicPattern {

  /** The pattern that applies unless the writer is given another one. */
  public static final TopicPattern DEFAULT = new TopicPattern(TopicNaming.DEFAULT_PATTERN);

  private static final int SHOWN = 80;

  private final String text;
  private final TopicNaming naming;
  private final int maxTypeLength;

  /**
   * Parses a pattern, which has the same syntax as the topic pattern in the connector's
   * configuration.
   */
  public TopicPattern(String text) {
    this.naming = new TopicNaming(text);
    this.text = text;
    this.maxTypeLength = naming.maxTypeLength();
    if (naming.fault() != null || maxTypeLength < 1) {
      throw new IllegalArgumentException(
          ("Topic pattern [%s] does not produce a valid topic name: expected at most %d of"
                  + " the characters a-z A-Z 0-9 . _ -, and none of Kafka's internal topics. [Hint:"
                  + " use the pattern of the relay; the default is %s]")
              .formatted(
                  Text.printable(text, Limits.TOPIC_LENGTH),
                  Limits.TOPIC_LENGTH,
                  TopicNaming.DEFAULT_PATTERN));
    }
  }

  /** Returns the topic of an aggregate type. */
  public String topicOf(String type) {
    return naming.topicOf(type);
  }

  /** Rejects an aggregate type that the table or Kafka would reject. */
  public void checkType(String type) throws EventFault {
    if (Topics.faultOfType(type) != null || type.length() > maxTypeLength) {
      throw new EventFault(
          "aggregate type " + problemOf(type),
          "the topic is %s: use ASCII letters, digits, '.', '_' and '-', at most %d of them"
              .formatted(text, maxTypeLength));
    }
  }

  private String problemOf(String type) {
    String shown = Text.printable(type, SHOWN);
    int illegal = Topics.illegalCharacter(type);
    if (type.isBlank()) {
      return "is blank";
    } else if (illegal >= 0) {
      return "[%s] is not valid in a topic name: character [%s] at position %d"
          .formatted(
              shown, Text.printable(Character.toString(type.codePointAt(illegal)), 1), illegal);
    } else if (type.length() > maxTypeLength) {
      return "[%s] has %d characters, more than %d".formatted(shown, type.length(), maxTypeLength);
    }
    return "[%s] is not valid in a topic name".formatted(shown);
  }
}
