package org.outboxconnect.monitor.internal.alert;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;

/**
 * Extracts the results of new polls from a {@link MonitorStatus}, which describes all monitored
 * database servers. The monitor publishes such a status after each poll of any one server. The
 * status also repeats the last results of the other servers, and those must not count as new polls.
 * Not thread-safe.
 */
final class PollTracker {

  private final Map<String, Long> pollsSeen = new HashMap<>();

  /** One result for each server that was polled since the last call. */
  List<PollResult> of(MonitorStatus status) {
    return status.servers().stream()
        .filter(this::isNew)
        .map(server -> pollResult(server, status))
        .toList();
  }

  private boolean isNew(ServerStatus server) {
    long seen = pollsSeen.getOrDefault(server.server(), 0L);
    pollsSeen.put(server.server(), Math.max(seen, server.polls()));
    return server.polls() > seen;
  }

  private static PollResult pollResult(ServerStatus server, MonitorStatus status) {
    return new PollResult(
        status.at(),
        server.server(),
        server.isUp(),
        status.findings().stream()
            .filter(finding -> finding.subject().server().equals(server.server()))
            .filter(finding -> server.isUp() || finding.kind() == Condition.SERVER_UNREACHABLE)
            .toList());
  }
}
