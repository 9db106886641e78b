package org.outboxconnect.spring.internal.inbox;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.outboxconnect.client.consumer.MessageHandler;
import org.outboxconnect.spring.internal.CurrentMessages;

/**
 * The topics that one consumer reads, and the listeners that apply their events.
 *
 * @param name the consumer's name in the inbox, which is also its Kafka {@code group.id}
 * @param kafka the application's Kafka client settings. The constructor removes the deserializers
 *     and the auto-commit setting, which the inbox consumer controls, and sets {@code group.id} to
 *     the name
 */
record Subscription(
    String name, Set<String> topics, Map<String, Object> kafka, ListenerMethods dispatch) {

  private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9._-]{1,200}");

  Subscription {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalStateException(
          "Inbox consumer name [%s] cannot be part of a dead-letter topic's name. [Hint: use 1 to 200 letters, digits, dots, hyphens or underscores]"
              .formatted(name));
    }
    kafka = new HashMap<>(kafka);
    kafka.remove(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG);
    kafka.remove(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG);
    kafka.remove(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG);
    kafka.put(ConsumerConfig.GROUP_ID_CONFIG, name);
  }

  MessageHandler handler() {
    return CurrentMessages.adding(dispatch);
  }

  String deadLetterTopic() {
    return name + ".dead-letters";
  }

  /**
   * Returns the Kafka settings for one of the subscription's clients. If {@code client.id} or
   * {@code group.instance.id} is configured, it gets a suffix, because these IDs must differ
   * between clients.
   */
  Map<String, Object> kafka(String client) {
    Map<String, Object> settings = new HashMap<>(kafka);
    for (String key :
        List.of(ConsumerConfig.CLIENT_ID_CONFIG, ConsumerConfig.GROUP_INSTANCE_ID_CONFIG)) {
      settings.computeIfPresent(key, (_, id) -> id + "-" + name + "-" + client);
    }
    return settings;
  }

  /** Returns the name and the topics. It omits the Kafka settings, which may contain passwords. */
  @Override
  public String toString() {
    return name + topics;
  }
}
