package org.outboxconnect.monitor.internal.metrics;

import static io.prometheus.metrics.model.snapshots.Unit.SECONDS;

import java.util.List;
import java.util.Optional;
import org.outboxconnect.diagnosis.internal.status.Look;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ProbeResult;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;
import org.outboxconnect.monitor.internal.metrics.ScrapedServer.Part;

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

  static final Group<ScrapedServer> THRESHOLDS =
      new Group<ScrapedServer>(List.of("server"), each -> List.of(each.name()), each -> false)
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

  static final Group<Part<ProbeResult>> PROBES =
      new Group<Part<ProbeResult>>(
              List.of("server", "probe"),
              probe -> List.of(probe.server().name(), probe.value().probe()),
              probe -> false)
          .lasting(
              "outbox_monitor_probe_success",
              null,
              "Whether one of the monitor's queries succeeded at the last successful poll; absent if it does not apply to this server",
              probe -> Numbers.flag(probe.value().success()));

  static final Group<Part<ServerStatus.Event>> EVENTS =
      new Group<Part<ServerStatus.Event>>(
              List.of("server", "event"),
              happening -> List.of(happening.server().name(), happening.value().kind()),
              happening -> false)
          .lasting(
              "outbox_monitor_event_timestamp_seconds",
              SECONDS,
              "Time of the last server event of this kind, such as a role change",
              happening -> Numbers.timestamp(happening.value().at()));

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
