package org.outboxconnect.contract.internal;

import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A topic pattern: a name with any number of placeholders for the aggregate type. Immutable. */
public final class TopicNaming {

  public static final String PLACEHOLDER = "${aggregate_type}";
  public static final String DEFAULT_PATTERN = PLACEHOLDER + ".events";

  /** The aggregate type of the event with which outboxctl tests an installation. */
  public static final String TEST_TYPE = "outboxctl-test";

  // The literal parts of the pattern: the text before, between and after the placeholders.
  private final List<String> pieces;

  /** Creates a pattern from any string; {@link #fault} validates it. */
  public TopicNaming(String pattern) {
    pieces = List.of(pattern.split(Pattern.quote(PLACEHOLDER), -1));
  }

  /**
   * Returns the topic name for an aggregate type. This method does not check that Kafka accepts the
   * name.
   */
  public String topicOf(String aggregateType) {
    return String.join(aggregateType, pieces);
  }

  /**
   * Returns the maximum length of an aggregate type with this pattern. The type has to fit the
   * outbox table's limit, and the resulting topic name has to fit Kafka's limit.
   */
  public int maxTypeLength() {
    int placeholders = pieces.size() - 1;
    int free = Limits.TOPIC_LENGTH - topicOf("").length();
    return placeholders == 0
        ? Limits.AGGREGATE_TYPE_LENGTH
        : Math.min(Limits.AGGREGATE_TYPE_LENGTH, free / placeholders);
  }

  /** Why the pattern is invalid, with a hint; null if it is valid. */
  public @Nullable String fault() {
    String literal = topicOf("");
    boolean constant = pieces.size() == 1;
    if (Topics.illegalCharacter(literal) >= 0) {
      return "Expected a topic name, in which only %s is replaced. [Hint: use only letters, digits, . _ -]"
          .formatted(PLACEHOLDER);
    }
    if ((constant && literal.isEmpty()) || literal.length() > Limits.TOPIC_LENGTH) {
      return "Expected 1 to %d characters. [Hint: write %s in place of the aggregate type]"
          .formatted(Limits.TOPIC_LENGTH, PLACEHOLDER);
    }
    return constant && (!Topics.isLegal(literal) || Topics.isKafkasOwn(literal))
        ? "This topic name is invalid or reserved by Kafka. [Hint: choose another name]"
        : null;
  }
}
