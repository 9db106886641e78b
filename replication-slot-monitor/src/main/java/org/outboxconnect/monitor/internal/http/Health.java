package org.outboxconnect.monitor.internal.http;

import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.outboxconnect.diagnosis.internal.status.Look;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;
import org.outboxconnect.diagnosis.internal.status.StatusBoard;

/** The liveness and readiness checks. */
final class Health {

  private Health() {}

  /**
   * Answers the liveness check, which fails only if restarting the process would help. It ignores
   * databases and slots, so that the monitor is not killed during an outage.
   */
  static Response live(BooleanSupplier alive) {
    return alive.getAsBoolean()
        ? Response.text(Response.OK, "alive")
        : Response.text(Response.UNAVAILABLE, "a polling thread has died or is hung");
  }

  /**
   * Answers the readiness check, which succeeds if every server was polled successfully within
   * three poll intervals.
   */
  static Response ready(StatusBoard board) {
    MonitorStatus status = board.get();
    List<String> missing =
        status.servers().stream()
            .filter(server -> server.isStale(status.at(), status.pollInterval()))
            .map(server -> missing(server, status))
            .toList();
    return missing.isEmpty()
        ? Response.text(Response.OK, "ready")
        : Response.text(Response.UNAVAILABLE, String.join("\n", missing));
  }

  private static String missing(ServerStatus server, MonitorStatus status) {
    Look look = server.look();
    return look == null
        ? "server [%s] has not been polled successfully yet".formatted(server.server())
        : "server [%s] was last polled successfully %d s ago, expected within %d s"
            .formatted(
                server.server(),
                Duration.between(look.at(), status.at()).toSeconds(),
                status.pollInterval().multipliedBy(ServerStatus.STALE_INTERVALS).toSeconds());
  }
}
