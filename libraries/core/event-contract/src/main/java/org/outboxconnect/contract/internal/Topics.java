package org.outboxconnect.contract.internal;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks topic names against Kafka's rules. It also checks aggregate types, because an aggregate
 * type becomes part of a topic name.
 */
public final class Topics {

  /**
   * Kafka's internal topics on any cluster, spelled as {@link #metricName} returns them, with
   * underscores for dots. No producer may write to them.
   */
  private static final Set<String> INTERNAL =
      Set.of(
          "__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata");

  private Topics() {}

  /**
   * Returns the reason why the aggregate type cannot be used in a topic name, or null if it can be
   * used.
   */
  public static @Nullable String faultOfType(@Nullable String type) {
    String missing = Blank.faultOf(type);
    if (type == null || missing != null) {
      return missing;
    }
    int illegal = illegalCharacter(type);
    if (illegal >= 0) {
      return "has a character that no topic name can have, at position %d of %d"
          .formatted(illegal + 1, type.length());
    }
    return type.equals(".") || type.equals("..") ? "consists of dots" : null;
  }

  /**
   * Whether the topic is one of Kafka's internal topics, or has a name that differs from such a
   * topic's name only in dots and underscores.
   */
  public static boolean isKafkasOwn(String topic) {
    return INTERNAL.contains(metricName(topic));
  }

  /** Whether Kafka can have a topic of this name. */
  public static boolean isLegal(String topic) {
    return !topic.isEmpty()
        && topic.length() <= Limits.TOPIC_LENGTH
        && !topic.equals(".")
        && !topic.equals("..")
        && illegalCharacter(topic) < 0;
  }

  /** The index of the first character that is invalid in a topic name; -1 if there is none. */
  public static int illegalCharacter(String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      boolean legal =
          (c >= 'a' && c <= 'z')
              || (c >= 'A' && c <= 'Z')
              || (c >= '0' && c <= '9')
              || c == '.'
              || c == '_'
              || c == '-';
      if (!legal) {
        return i;
      }
    }
    return -1;
  }

  /**
   * Whether two topic names are equal apart from dots and underscores. Kafka does not allow two
   * such topics, because it replaces dots with underscores in the names of a topic's metrics, and
   * those names must be unique.
   */
  public static boolean collide(String one, String other) {
    return metricName(one).equals(metricName(other));
  }

  public static String metricName(String topic) {
    return topic.replace('.', '_');
  }
}
