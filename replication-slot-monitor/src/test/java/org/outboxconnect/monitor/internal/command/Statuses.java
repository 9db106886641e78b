package org.outboxconnect.monitor.internal.command;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.outboxconnect.diagnosis.Look;
import org.outboxconnect.diagnosis.Scene;
import org.outboxconnect.diagnosis.internal.history.SlotHistory;
import org.outboxconnect.diagnosis.internal.history.SlotPoint;
import org.outboxconnect.diagnosis.internal.rules.Commands;
import org.outboxconnect.diagnosis.internal.rules.SlotAssessment;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.OutboxStatus;
import org.outboxconnect.diagnosis.internal.status.OutboxStatuses;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;
import org.outboxconnect.diagnosis.internal.watch.OutboxMode;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;

/** What the monitor knows in a test, made of scenes that the real rules have judged. */
final class Statuses {

  static final Instant NOW = Instant.parse("2026-11-30T00:20:15Z");

  private Statuses() {}

  static MonitorStatus of(ServerStatus... servers) {
    return new MonitorStatus(
        NOW, Duration.ofSeconds(15), List.of(servers), List.of(), List.of(), Thresholds.DEFAULTS);
  }

  static ServerStatus healthy(String server) {
    return up(server, look -> look.write(Look.MB).consume());
  }

  static ServerStatus lost(String server) {
    return up(server, Look::lose);
  }

  /** Twenty minutes of a healthy slot, and then this. */
  static ServerStatus up(String server, Consumer<Look> change) {
    Scene scene = new Scene();
    scene.look.systemIdentifier = server.hashCode(); // or its slots would be those of the others
    scene.run(Duration.ofMinutes(20), look -> look.write(Look.MB).consume());
    SlotAssessment assessment = scene.next(change);
    List<SlotPoint> trend =
        scene.history.slot(Look.SLOT).map(SlotHistory::points).orElse(List.of());
    org.outboxconnect.diagnosis.internal.status.Look look =
        new org.outboxconnect.diagnosis.internal.status.Look(
            scene.look.sample(),
            List.of(assessment),
            Map.of(Look.SLOT, new ArrayList<>(trend)),
            List.of(),
            0,
            Duration.ofMillis(20),
            Commands.UNKNOWN);
    return new ServerStatus(server, look, null, scene.look.now, 2, 0, List.of());
  }

  /** A database without a slot, and its outbox, whose relay polls; without an age it is hidden. */
  static ServerStatus polled(String server, Duration oldest) {
    Look scene = new Look();
    scene.present = false;
    OutboxSample sample =
        new OutboxSample(
            new OutboxWatch("public", "events", OutboxMode.POLLING, null, null),
            Reading.unknown(Reading.Reason.NOT_APPLICABLE, ""),
            Reading.unknown(Reading.Reason.FAILED, ""),
            oldest == null
                ? Reading.unknown(Reading.Reason.MISSING_PRIVILEGE, "outbox_monitor")
                : Reading.known(new WaitingRows(1, oldest)),
            null,
            null);
    OutboxStatus outbox = OutboxStatuses.of(sample, oldest);
    org.outboxconnect.diagnosis.internal.status.Look look =
        new org.outboxconnect.diagnosis.internal.status.Look(
            scene.sample(),
            List.of(),
            Map.of(),
            List.of(outbox),
            0,
            Duration.ofMillis(20),
            Commands.UNKNOWN);
    return new ServerStatus(server, look, null, NOW, 2, 0, List.of());
  }

  static ServerStatus down(String server, Reading.Reason reason, String detail) {
    return new ServerStatus(
        server, null, new Reading.Unknown<Void>(reason, detail), NOW, 1, 1, List.of());
  }
}
