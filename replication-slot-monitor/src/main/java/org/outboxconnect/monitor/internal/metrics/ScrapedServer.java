package org.outboxconnect.monitor.internal.metrics;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Surroundings;
import org.outboxconnect.diagnosis.internal.status.Look;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;

/**
 * A monitored database server at the moment when Prometheus scrapes the metrics.
 *
 * @param server its status
 * @param stale whether the status may be outdated, because no recent poll of the server has
 *     succeeded
 */
record ScrapedServer(ServerStatus server, boolean stale) {

  static List<ScrapedServer> of(MonitorStatus status) {
    return status.servers().stream()
        .map(
            server -> new ScrapedServer(server, server.isStale(status.at(), status.pollInterval())))
        .toList();
  }

  String name() {
    return server.server();
  }

  Optional<Look> look() {
    return Optional.ofNullable(server.look());
  }

  /**
   * Returns one value that the last successful poll has read from the server, such as its last
   * checkpoint. The result is empty if no poll has succeeded, or if that value could not be read.
   */
  <T> Optional<T> known(Function<Surroundings, Reading<T>> reading) {
    return look().flatMap(look -> reading.apply(look.sample().around()).value());
  }
}
