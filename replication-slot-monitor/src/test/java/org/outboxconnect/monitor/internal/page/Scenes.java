package org.outboxconnect.monitor.internal.page;

import static org.outboxconnect.diagnosis.internal.status.ServerBuilder.aServer;
import static org.outboxconnect.diagnosis.internal.status.SlotBuilder.GIB;
import static org.outboxconnect.diagnosis.internal.status.SlotBuilder.aSlot;

import java.time.Duration;
import java.util.List;
import org.outboxconnect.diagnosis.internal.rules.Commands;
import org.outboxconnect.diagnosis.internal.rules.OutboxRules;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.ConnectSamples;
import org.outboxconnect.diagnosis.internal.sample.DeadLetters;
import org.outboxconnect.diagnosis.internal.sample.Discovery;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.status.ConnectorStatus;
import org.outboxconnect.diagnosis.internal.status.Look;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.OutboxStatus;
import org.outboxconnect.diagnosis.internal.status.ServerBuilder;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;
import org.outboxconnect.diagnosis.internal.status.Statuses;
import org.outboxconnect.diagnosis.internal.watch.OutboxMode;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/** Statuses whose outbox is diagnosed by the real rules from a row of {@code outbox_status}. */
final class Scenes {

  private static final String SLOT = "outbox";
  private static final RelayStatus.Errors NO_ERRORS = new RelayStatus.Errors(0, "", null);

  private Scenes() {}

  static MonitorStatus healthy() {
    return scene(row(Duration.ofSeconds(3), 0, NO_ERRORS), List.of(), "RUNNING");
  }

  static MonitorStatus stalled() {
    RelayStatus.Errors errors =
        new RelayStatus.Errors(13, "TimeoutException", Duration.ofSeconds(20));
    DeadLetters rows = new DeadLetters("public", "shipping", 17, Duration.ofHours(2), false);
    return scene(row(Duration.ofMinutes(8), 5, errors), List.of(rows), "PAUSED");
  }

  /** No connector writes heartbeats. */
  static MonitorStatus unknown() {
    return scene(row(null, 0, NO_ERRORS), List.of(), "RUNNING");
  }

  private static RelayStatus row(Duration delay, long count, RelayStatus.Errors errors) {
    return new RelayStatus(
        "public",
        "public.outbox",
        "cdc",
        List.of(SLOT),
        delay,
        delay,
        delay,
        new RelayStatus.Parked(0, "", "", false),
        errors,
        2 * count,
        null,
        null,
        null,
        List.of(),
        "",
        new RelayStatus.Pending(count, 16_384L),
        true);
  }

  private static MonitorStatus scene(RelayStatus row, List<DeadLetters> rows, String state) {
    Look plain =
        aServer("orders-db")
            .with(aSlot(SLOT).room(100 * GIB, 160_000, Double.POSITIVE_INFINITY))
            .build()
            .look();
    OutboxWatch watch = new OutboxWatch("public", "outbox", OutboxMode.CDC, SLOT, "outbox");
    OutboxSample outbox = new OutboxSample(watch, absent(), absent(), absent(), row, null);
    OutboxRules rules =
        new OutboxRules(
            outbox, row.maxEventAge(), plain.slots(), Thresholds.DEFAULTS, null, Commands.UNKNOWN);
    ServerSample old = plain.sample();
    Look look =
        new Look(
            new ServerSample(
                old.takenAt(),
                old.postgres(),
                old.slots(),
                old.around(),
                List.of(outbox),
                old.connectors(),
                new Discovery(true, Reading.known(1), Reading.known(rows), null)),
            plain.slots(),
            plain.trends(),
            List.of(new OutboxStatus(outbox, rules.oldest(), false, rules.diagnoses())),
            0,
            plain.took(),
            Commands.UNKNOWN);
    return new MonitorStatus(
        ServerBuilder.NOW,
        Statuses.INTERVAL,
        List.of(new ServerStatus("orders-db", look, null, look.at(), 1, 0, List.of())),
        List.of(connector("orders", SLOT, state), connector("audit", null, "RUNNING")),
        List.of(),
        Thresholds.DEFAULTS);
  }

  private static ConnectorStatus connector(String name, String slot, String state) {
    List<ConnectSample.Task> tasks = List.of(new ConnectSample.Task(0, state, "10.0.3.17:8083"));
    Reading<ConnectSample> sample = Reading.known(ConnectSamples.of(name, state, tasks, null));
    return new ConnectorStatus("events", name, "orders-db", slot, sample, 0, null);
  }

  private static <T> Reading<T> absent() {
    return Reading.unknown(Reading.Reason.NOT_APPLICABLE, "");
  }
}
