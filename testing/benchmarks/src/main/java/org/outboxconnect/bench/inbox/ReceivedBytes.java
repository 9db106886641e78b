package org.outboxconnect.bench.inbox;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.jspecify.annotations.Nullable;

/**
 * Reads how many bytes a Kafka consumer has received from the network. Kafka's count of consumed
 * bytes would leave out the fetched records that a seek discards.
 */
public final class ReceivedBytes implements MetricsReporter {

  private static volatile @Nullable KafkaMetric latest;

  /** Kafka creates the reporter from the setting {@code metric.reporters}. */
  public ReceivedBytes() {}

  /** The bytes of the last consumer that had this reporter, even if it has been closed. */
  static double ofLatestConsumer() {
    return (Double) requireNonNull(latest).metricValue();
  }

  @Override
  public void init(List<KafkaMetric> metrics) {
    metrics.forEach(this::metricChange);
  }

  @Override
  public void metricChange(KafkaMetric metric) {
    if (metric.metricName().group().equals("consumer-metrics")
        && metric.metricName().name().equals("incoming-byte-total")) {
      latest = metric;
    }
  }

  @Override
  public void metricRemoval(KafkaMetric metric) {}

  @Override
  public void configure(Map<String, ?> settings) {}

  @Override
  public void close() {}
}
