package org.outboxconnect.monitor.status;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.outboxconnect.monitor.verdict.Thresholds;

/**
 * A snapshot of the monitor's status. Immutable.
 *
 * @param at the moment, by the monitor's clock
 * @param pollInterval time between two polls
 * @param servers one for each configured server, in order
 * @param connectors one for each configured connector, in order
 * @param canaries one for each slot with a canary
 * @param thresholds the thresholds that the findings are based on
 */
public record MonitorStatus(
    Instant at,
    Duration pollInterval,
    List<ServerStatus> servers,
    List<ConnectorStatus> connectors,
    List<CanaryStatus> canaries,
    Thresholds thresholds) {

  /** Copies the lists. */
  public MonitorStatus {
    servers = List.copyOf(servers);
    connectors = List.copyOf(connectors);
    canaries = List.copyOf(canaries);
  }

  /** Creates a status with the default thresholds. */
  public MonitorStatus(
      Instant at,
      Duration pollInterval,
      List<ServerStatus> servers,
      List<ConnectorStatus> connectors,
      List<CanaryStatus> canaries) {
    this(at, pollInterval, servers, connectors, canaries, Thresholds.DEFAULTS);
  }

  /**
   * Each slot once, even if its server is monitored through several databases. The slot's status is
   * taken from the database whose outbox the slot relays, or else from the first database.
   */
  public List<SlotStatus> slots() {
    return DistinctSlots.of(this);
  }

  /**
   * Everything that is wrong, most severe first. If a server has stopped answering, the findings of
   * its last successful poll remain.
   */
  public List<Finding> findings() {
    return Findings.of(this);
  }

  /** Each outbox of which something is known, in the order of servers. */
  public List<ServerOutbox> outboxes() {
    return servers.stream()
        .flatMap(server -> server.outboxes(server.isStale(at, pollInterval)))
        .toList();
  }
}
