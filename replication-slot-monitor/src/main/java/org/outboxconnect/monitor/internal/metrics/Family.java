package org.outboxconnect.monitor.internal.metrics;

import io.prometheus.metrics.model.registry.MetricType;
import io.prometheus.metrics.model.snapshots.MetricFamilyDescriptor;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.Unit;
import java.util.LinkedHashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a metric family, which consists of all time series with the same metric name.
 *
 * @param name the name as Prometheus sees it, including the suffix {@code _total} of a counter or
 *     {@code _info} of an info metric
 * @param type its OpenMetrics type, such as gauge or counter
 * @param unit its unit; null if it has none
 * @param help its help text, a sentence without a full stop
 * @param labels the names of its labels. The OpenMetrics type "state set" has one series for each
 *     possible state. For that type, the list includes the label that holds the state.
 * @param lasting whether the family's series are still exported, with their last values, when the
 *     recent polls of the monitored server have failed. If false, the series are omitted until a
 *     poll succeeds.
 */
record Family(
    String name,
    MetricType type,
    @Nullable Unit unit,
    String help,
    List<String> labels,
    boolean lasting) {

  /** Copies the list of labels. */
  Family {
    labels = List.copyOf(labels);
  }

  /**
   * Returns the metadata for the Prometheus client library. The name in the metadata lacks the
   * suffix {@code _total} or {@code _info}, because the library adds that suffix itself.
   */
  MetricMetadata metadata() {
    return unit == null
        ? new MetricMetadata(baseName(), help)
        : new MetricMetadata(baseName(), help, unit);
  }

  MetricFamilyDescriptor descriptor() {
    LinkedHashSet<String> declared = new LinkedHashSet<>(labels);
    // Do not declare the label in which a state set keeps its state, because the Prometheus client
    // adds that label itself. The label has the same name as the metric.
    declared.remove(name);
    return MetricFamilyDescriptor.of(type, metadata(), declared);
  }

  private String baseName() {
    return switch (type) {
      case COUNTER -> without("_total");
      case INFO -> without("_info");
      case GAUGE, HISTOGRAM, STATESET, SUMMARY, UNKNOWN -> name;
    };
  }

  private String without(String suffix) {
    if (!name.endsWith(suffix)) {
      throw new IllegalArgumentException(
          "Expected a name of type %s to end with %s, found [%s]".formatted(type, suffix, name));
    }
    return name.substring(0, name.length() - suffix.length());
  }
}
