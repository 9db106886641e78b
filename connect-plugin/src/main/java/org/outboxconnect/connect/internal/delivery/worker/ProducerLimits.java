package org.outboxconnect.connect.internal.delivery.worker;

import java.util.Map;

/**
 * The settings of a task's producer that decide where a record goes, and when it fails.
 *
 * @param hashesKeys whether Kafka's default partitioner chooses a partition by the record's key
 */
public record ProducerLimits(
    boolean hashesKeys, long batchBytes, long maxRequestBytes, long deliveryTimeoutMillis) {

  /**
   * The {@code delivery.timeout.ms} that Connect gives the producer of a source task by default.
   * With this value, the producer retries a record for 24 days.
   */
  private static final long LONGEST_TIMEOUT_MILLIS = Integer.MAX_VALUE;

  static final ProducerLimits DEFAULTS = of(Map.of());

  static ProducerLimits of(Map<String, ?> settings) {
    return new ProducerLimits(
        text(settings, "partitioner.class").isEmpty()
            && !text(settings, "partitioner.ignore.keys").equalsIgnoreCase("true"),
        number(settings, "batch.size", 16_384),
        number(settings, "max.request.size", 1_048_576),
        number(settings, "delivery.timeout.ms", LONGEST_TIMEOUT_MILLIS));
  }

  /** Whether the worker or the connector has lowered {@code delivery.timeout.ms}. */
  boolean expiresRecords() {
    return deliveryTimeoutMillis < LONGEST_TIMEOUT_MILLIS;
  }

  /**
   * Reads a numeric setting without checking it, because the producer has already validated its
   * settings.
   */
  private static long number(Map<String, ?> settings, String key, long byDefault) {
    String text = text(settings, key);
    return text.isEmpty() ? byDefault : Long.parseLong(text);
  }

  private static String text(Map<String, ?> settings, String key) {
    Object value = settings.get(key);
    return value == null ? "" : value.toString().strip();
  }
}
