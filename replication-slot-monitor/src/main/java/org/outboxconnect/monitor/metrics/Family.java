package org.outboxconnect.monitor.metrics;

import io.prometheus.metrics.model.registry.MetricType;
import io.prometheus.metrics.model.snapshots.MetricFamilyDescriptor;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.Unit;
import java.util.LinkedHashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a metric family.
 *
 * @param name the name as a scrape shows it, with {@code _total} and {@code _info}
 * @param type type in OpenMetrics
 * @param unit its unit; null if it has none
 * @param help its help text, a sentence without a full stop
 * @param labels the names of its labels; for a state set, they include the label that holds the
 *     state
 * @param lasting whether its series keep their last value while the status is stale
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

  /** The metadata for the Prometheus client, which adds the type's suffix to the name itself. */
  MetricMetadata metadata() {
    return unit == null
        ? new MetricMetadata(baseName(), help)
        : new MetricMetadata(baseName(), help, unit);
  }

  MetricFamilyDescriptor descriptor() {
    LinkedHashSet<String> declared = new LinkedHashSet<>(labels);
    // A state set keeps its state in a label that is named after the metric. The Prometheus client
    // adds that label itself.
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
