package org.outboxconnect.records.internal.guard;

import java.util.List;
import java.util.Set;
import org.apache.kafka.common.config.ConfigDef.Validator;
import org.apache.kafka.common.config.ConfigException;
import org.outboxconnect.contract.internal.Topics;

/**
 * The aggregate types that are allowed.
 *
 * @param listed empty means all
 */
public record AggregateTypes(Set<String> listed) {

  /** Copies the set. */
  public AggregateTypes {
    listed = Set.copyOf(listed);
  }

  boolean allow(String type) {
    return listed.isEmpty() || listed.contains(type);
  }

  /** Refuses a list with a type that no row may have. */
  public enum Rules implements Validator {
    INSTANCE;

    @Override
    public void ensureValid(String key, Object value) {
      for (Object type : (List<?>) value) {
        String fault = Topics.faultOfType(type.toString());
        if (fault != null) {
          throw new ConfigException(
              key,
              value,
              "Aggregate type [%s] %s. [Hint: spell it as in column aggregate_type, or remove it]"
                  .formatted(type, fault));
        }
      }
    }

    @Override
    public String toString() {
      return "list of aggregate types: a-z A-Z 0-9 . _ -";
    }
  }
}
