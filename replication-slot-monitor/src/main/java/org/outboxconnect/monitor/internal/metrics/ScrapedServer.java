package org.outboxconnect.monitor.internal.metrics;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.sample.DeadLetters;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Surroundings;
import org.outboxconnect.diagnosis.internal.status.Look;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ProbeResult;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;

/**
 * A monitored database server at the moment when Prometheus scrapes the metrics.
 *
 * @param server its status
 * @param stale whether the status may be outdated, because no recent poll of the server has
 *     succeeded
 * @param thresholds the monitor's thresholds. They are exported for each server, because several
 *     monitors with different thresholds can report to the same Prometheus
 */
record ScrapedServer(ServerStatus server, boolean stale, Thresholds thresholds) {

  /** One of several things that a server has, such as the result of one of its probes. */
  record Part<T>(ScrapedServer server, T value) {}

  /** Returns a function that lists the given parts of all servers. */
  static <T> Function<MonitorStatus, List<Part<T>>> parts(Function<ScrapedServer, List<T>> parts) {
    return status ->
        of(status).stream()
            .flatMap(server -> parts.apply(server).stream().map(each -> new Part<>(server, each)))
            .toList();
  }

  static List<ScrapedServer> of(MonitorStatus status) {
    return status.servers().stream()
        .map(server ->
            new ScrapedServer(
                server, server.isStale(status.at(), status.pollInterval()), status.thresholds()))
        .toList();
  }

  String name() {
    return server.server();
  }

  Optional<Look> look() {
    return Optional.ofNullable(server.look());
  }

  List<ProbeResult> probes() {
    return look().map(ProbeResult::of).orElse(List.of());
  }

  List<DeadLetters> deadLetters() {
    return look()
        .flatMap(look -> look.sample().discovery().deadLetters().value())
        .orElse(List.of());
  }

  /** The newest server event of each kind, such as a change between primary and standby. */
  List<ServerStatus.Event> latestEvents() {
    Map<String, ServerStatus.Event> newest = new LinkedHashMap<>();
    server.events().forEach(event -> newest.put(event.kind(), event));
    return List.copyOf(newest.values());
  }

  /**
   * Returns one value that the last successful poll has read from the server, such as its last
   * checkpoint. The result is empty if no poll has succeeded, or if that value could not be read.
   */
  <T> Optional<T> known(Function<Surroundings, Reading<T>> reading) {
    return look().flatMap(look -> reading.apply(look.sample().around()).value());
  }
}
