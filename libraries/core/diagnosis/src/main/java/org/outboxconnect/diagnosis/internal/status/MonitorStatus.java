package org.outboxconnect.diagnosis.internal.status;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.sample.TaskRole;

/**
 * A snapshot of the monitor's status. Immutable.
 *
 * @param at the time of the snapshot, by the monitor's clock
 * @param pollInterval time between two polls
 * @param servers the status of each configured server, in the order of the configuration
 * @param connectors the status of each configured connector, in the order of the configuration
 * @param canaries the status of each slot's canary, for the slots that have one. A canary measures
 *     how long the relay takes to confirm a WAL position
 * @param thresholds the thresholds that the findings are based on
 */
public record MonitorStatus(
    Instant at,
    Duration pollInterval,
    List<ServerStatus> servers,
    List<ConnectorStatus> connectors,
    List<CanaryStatus> canaries,
    Thresholds thresholds) {

  /** Copies the lists, and gives each task the role that its server has recently shown. */
  public MonitorStatus {
    servers = List.copyOf(servers);
    List<ServerStatus> current =
        servers.stream().filter(server -> !server.isStale(at, pollInterval)).toList();
    connectors = connectors.stream().map(each -> each.withRoles(roles(each, current))).toList();
    canaries = List.copyOf(canaries);
  }

  private static Map<Integer, TaskRole> roles(
      ConnectorStatus connector, List<ServerStatus> servers) {
    String slot = connector.slot();
    if (slot == null) {
      return Map.of();
    }
    return servers.stream()
        .filter(server -> server.server().equals(connector.server()))
        .flatMap(server -> Stream.ofNullable(server.look()))
        .map(look -> look.sample().taskRoles(slot))
        .findFirst()
        .orElse(Map.of());
  }

  /**
   * Returns the status of each slot. A slot appears only once, even if the monitor sees it through
   * several databases of the same server. The slot's status is taken from the database whose outbox
   * the slot relays. If there is no such database, the first database is used.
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

  /**
   * Returns the outboxes that each server's last successful poll has found, in the order of the
   * servers.
   */
  public List<ServerOutbox> outboxes() {
    return servers.stream()
        .flatMap(server -> server.outboxes(server.isStale(at, pollInterval)))
        .toList();
  }
}
