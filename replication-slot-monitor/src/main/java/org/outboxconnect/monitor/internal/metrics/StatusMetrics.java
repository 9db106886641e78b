package org.outboxconnect.monitor.internal.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.MetricFamilyDescriptor;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.StatusBoard;

/**
 * Exposes the monitor's current status, which the {@link StatusBoard} supplies, to a Prometheus
 * registry at scrape time; a scrape queries no server. Thread-safe.
 *
 * <p>An unknown value is absent, never 0. While a server is stale, which means that no recent poll
 * of it has succeeded, its measurements, such as a slot's lag, are absent. Metrics that report a
 * state, such as a slot's verdict, keep their last value during that time. The number of label
 * values is bounded, because they come only from the configuration, the servers' slots and
 * constants in the code.
 */
public final class StatusMetrics implements MultiCollector {

  private static final List<Section<?>> SECTIONS =
      List.of(
          new Section<>("Findings", FindingMetrics.FINDINGS, MonitorStatus::findings),
          new Section<>("Monitor", MonitorMetrics.ITSELF, status -> List.of(status)),
          new Section<>("Polls", MonitorMetrics.POLLS, ScrapedServer::of),
          new Section<>("Thresholds", MonitorMetrics.THRESHOLDS, ScrapedServer::of),
          new Section<>(
              "Queries", MonitorMetrics.PROBES, ScrapedServer.parts(ScrapedServer::probes)),
          new Section<>(
              "Events", MonitorMetrics.EVENTS, ScrapedServer.parts(ScrapedServer::latestEvents)),
          new Section<>("Servers", ServerMetrics.GROUP, ScrapedServer::of),
          new Section<>("Slots", SlotMetrics.GROUP, MonitorStatus::slots),
          new Section<>("Outbox tables", TableMetrics.GROUP, MonitorStatus::outboxes),
          new Section<>(
              "Inboxes", FindingMetrics.INBOXES, ScrapedServer.parts(ScrapedServer::deadLetters)),
          new Section<>("Connectors", ConnectMetrics.CONNECTORS, MonitorStatus::connectors),
          new Section<>("Tasks", ConnectMetrics.TASKS, ConnectMetrics.Task::of),
          new Section<>("Canaries", CanaryMetrics.GROUP, MonitorStatus::canaries));

  private final StatusBoard board;

  /**
   * A group of metrics, with its heading in the documentation and the function that finds the
   * objects that it measures.
   *
   * @param title the heading
   * @param group the definitions of the metrics, with their names and the functions that read their
   *     values
   * @param things selects the measured objects from a status
   * @param <T> the type of those objects
   */
  record Section<T>(String title, Group<T> group, Function<MonitorStatus, List<T>> things) {

    Stream<MetricSnapshot> snapshots(MonitorStatus status) {
      return group.snapshots(things.apply(status)).stream();
    }
  }

  /**
   * Creates the collector, which gets the monitor's current status from {@code board} once per
   * scrape.
   */
  public StatusMetrics(StatusBoard board) {
    this.board = board;
  }

  @Override
  public MetricSnapshots collect() {
    MonitorStatus status = board.get();
    return new MetricSnapshots(
        SECTIONS.stream().flatMap(section -> section.snapshots(status)).toList());
  }

  @Override
  public List<MetricFamilyDescriptor> getMetricFamilyDescriptors() {
    return SECTIONS.stream()
        .flatMap(section -> section.group().families().stream())
        .map(Family::descriptor)
        .toList();
  }

  /** Returns the definitions of all metrics, from which their documentation is generated. */
  static List<Section<?>> sections() {
    return SECTIONS;
  }
}
