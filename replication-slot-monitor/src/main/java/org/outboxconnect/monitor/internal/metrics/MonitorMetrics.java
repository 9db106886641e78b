package org.outboxconnect.monitor.internal.metrics;

import static io.prometheus.metrics.model.snapshots.Unit.SECONDS;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.status.Look;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ProbeResult;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;

/** Metrics about the monitor itself, which show whether its polls and queries succeed. */
final class MonitorMetrics {

  static final Group<MonitorStatus> ITSELF =
      new Group<MonitorStatus>(List.of(), status -> List.of(), status -> false)
          .info(
              "outbox_monitor_build_info",
              "Version of the monitor",
              List.of("version"),
              status -> List.of(version()))
          .lasting(
              "outbox_monitor_poll_interval_seconds",
              SECONDS,
              "Time between two polls of a server",
              status -> Numbers.seconds(status.pollInterval()));

  static final Group<ScrapedServer> POLLS =
      new Group<ScrapedServer>(
              List.of("server"), scraped -> List.of(scraped.name()), ScrapedServer::stale)
          .lasting(
              "outbox_monitor_up",
              null,
              "Whether the last poll of the server succeeded",
              scraped -> Numbers.flag(scraped.server().isUp()))
          .lasting(
              "outbox_monitor_status_stale",
              null,
              "Whether no poll has succeeded for three intervals. States may then be outdated, and measurements are absent",
              scraped -> Numbers.flag(scraped.stale()))
          .lasting(
              "outbox_monitor_last_success_timestamp_seconds",
              SECONDS,
              "Time of the last successful poll",
              scraped -> Numbers.timestamp(scraped.look().map(Look::at).orElse(null)))
          .gauge(
              "outbox_monitor_poll_duration_seconds",
              SECONDS,
              "Duration of the last successful poll",
              scraped -> Numbers.seconds(scraped.look().map(Look::took).orElse(null)))
          .lastingCounter(
              "outbox_monitor_polls_total",
              "Polls of the server since the monitor started",
              scraped -> scraped.server().polls())
          .lastingCounter(
              "outbox_monitor_poll_failures_total",
              "Polls of the server that failed",
              scraped -> scraped.server().failedPolls());

  static final Group<ServerThresholds> THRESHOLDS =
      new Group<ServerThresholds>(List.of("server"), each -> List.of(each.server()), each -> false)
          .lasting(
              "outbox_monitor_exhaustion_warning_seconds",
              SECONDS,
              "The setting thresholds.exhaustion-warning, with which the alert rules compare a slot's time to exhaustion",
              each -> Numbers.seconds(each.thresholds().exhaustionWarning()))
          .lasting(
              "outbox_monitor_exhaustion_critical_seconds",
              SECONDS,
              "The same for thresholds.exhaustion-critical",
              each -> Numbers.seconds(each.thresholds().exhaustionCritical()));

  static final Group<Probe> PROBES =
      new Group<Probe>(
              List.of("server", "probe"),
              probe -> List.of(probe.server(), probe.result().probe()),
              probe -> false)
          .lasting(
              "outbox_monitor_probe_success",
              null,
              "Whether one of the monitor's queries succeeded at the last successful poll; absent if it does not apply to this server",
              probe -> Numbers.flag(probe.result().success()));

  static final Group<LatestEvent> EVENTS =
      new Group<LatestEvent>(
              List.of("server", "event"),
              happening -> List.of(happening.server(), happening.event().kind()),
              happening -> false)
          .lasting(
              "outbox_monitor_event_timestamp_seconds",
              SECONDS,
              "Time of the last server event of this kind, such as a role change",
              happening -> Numbers.timestamp(happening.event().at()));

  /**
   * The monitor's thresholds, paired with the name of one server. They are exported for each
   * server, because several monitors with different thresholds can report to the same Prometheus.
   */
  record ServerThresholds(String server, Thresholds thresholds) {

    static List<ServerThresholds> of(MonitorStatus status) {
      return status.servers().stream()
          .map(server -> new ServerThresholds(server.server(), status.thresholds()))
          .toList();
    }
  }

  /** The outcome of one of the queries that the monitor runs on a server. */
  record Probe(String server, ProbeResult result) {

    static List<Probe> of(MonitorStatus status) {
      List<Probe> probes = new ArrayList<>();
      for (ServerStatus server : status.servers()) {
        if (server.look() != null) {
          ProbeResult.of(server.look())
              .forEach(each -> probes.add(new Probe(server.server(), each)));
        }
      }
      return probes;
    }
  }

  /**
   * The newest server event of one kind, such as a change between primary and standby. It is not an
   * outbox event.
   */
  record LatestEvent(String server, ServerStatus.Event event) {

    static List<LatestEvent> of(MonitorStatus status) {
      Map<List<String>, LatestEvent> newest = new LinkedHashMap<>();
      for (ServerStatus server : status.servers()) {
        for (ServerStatus.Event event : server.events()) {
          newest.put(
              List.of(server.server(), event.kind()), new LatestEvent(server.server(), event));
        }
      }
      return List.copyOf(newest.values());
    }
  }

  private MonitorMetrics() {}

  /**
   * The monitor's version, from the jar's manifest. If the classes are loaded from a directory
   * instead of a jar, there is no manifest, and the result is "unknown".
   */
  private static String version() {
    return Optional.ofNullable(MonitorMetrics.class.getPackage().getImplementationVersion())
        .orElse("unknown");
  }
}
