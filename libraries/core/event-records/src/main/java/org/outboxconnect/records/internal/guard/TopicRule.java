package org.outboxconnect.records.internal.guard;

import org.apache.kafka.common.config.ConfigDef.Validator;
import org.apache.kafka.common.config.ConfigException;
import org.outboxconnect.contract.internal.Limits;
import org.outboxconnect.contract.internal.Topics;

/** Refuses what is no name of a topic. */
public enum TopicRule implements Validator {
  INSTANCE;

  @Override
  public void ensureValid(String key, Object value) {
    if (!Topics.isLegal(value.toString()) || Topics.isKafkasOwn(value.toString())) {
      throw new ConfigException(
          key,
          value,
          "Expected a %s. [Hint: correct the name, or remove the key to use the default]"
              .formatted(this));
    }
  }

  @Override
  public String toString() {
    return "topic name: 1 to %d characters of a-z A-Z 0-9 . _ -, and not an internal topic"
        .formatted(Limits.TOPIC_LENGTH);
  }
}
