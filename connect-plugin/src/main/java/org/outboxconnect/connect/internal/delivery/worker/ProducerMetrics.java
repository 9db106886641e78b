package org.outboxconnect.connect.internal.delivery.worker;

import java.lang.management.ManagementFactory;
import java.util.Map;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * The metrics of the producer that Connect uses for a task. Connect's API does not tell a task that
 * a send has failed or is stuck, but the producer's JMX metrics do.
 */
@FunctionalInterface
public interface ProducerMetrics {

  /**
   * Reads a metric. The result is NaN if the producer has no JMX reporter, or if its client ID
   * differs from the ID that the task expects.
   */
  double value(String name);

  /** The number of records whose send has failed. */
  default double errors() {
    return value("record-error-total");
  }

  /** How often the producer has split a batch that was too large. */
  default double batchSplits() {
    return value("batch-split-total");
  }

  /** Whether the producer is known to have no record in its buffer. */
  default boolean isIdle() {
    return value("buffer-available-bytes") >= value("buffer-total-bytes");
  }

  /** The client ID that the task's producer is expected to have. */
  static String clientId(Map<String, String> settings, int task) {
    return settings.getOrDefault(
        "producer.override.client.id", "connector-producer-" + settings.get("name") + "-" + task);
  }

  /** Reads the metrics of the producer with this client ID. */
  static ProducerMetrics ofClient(String id) {
    return ofBean("kafka.producer:type=producer-metrics,client-id=", id);
  }

  /**
   * Reads the metrics of the MBean whose name is {@code prefix} followed by {@code id}. The ID is
   * chosen by a user, so it is quoted if it contains special characters.
   */
  static ProducerMetrics ofBean(String prefix, String id) {
    String bean = prefix + (id.matches("[\\w%. \t-]*") ? id : ObjectName.quote(id));
    return name -> {
      try {
        Object value =
            ManagementFactory.getPlatformMBeanServer().getAttribute(new ObjectName(bean), name);
        return value instanceof Number number ? number.doubleValue() : Double.NaN;
      } catch (JMException e) {
        return Double.NaN;
      }
    };
  }
}
