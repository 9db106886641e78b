package org.outboxconnect.monitor.internal.alert;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.outboxconnect.diagnosis.Look;
import org.outboxconnect.diagnosis.internal.rules.Absence;
import org.outboxconnect.diagnosis.internal.rules.Action;
import org.outboxconnect.diagnosis.internal.rules.Commands;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.rules.Diagnosis;
import org.outboxconnect.diagnosis.internal.rules.Judgement;
import org.outboxconnect.diagnosis.internal.rules.Judgements;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.SlotAssessment;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.rules.Verdict;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.OutboxStatus;
import org.outboxconnect.diagnosis.internal.status.OutboxStatuses;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;
import org.outboxconnect.diagnosis.internal.status.Subject;
import org.outboxconnect.diagnosis.internal.watch.OutboxMode;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;

/** Polls of one server, each 15 seconds after the last, and the status that they leave. */
final class Polls {

  static final Duration STEP = Duration.ofSeconds(15);

  private final Look scene = new Look();
  private ServerStatus server;
  private List<OutboxStatus> outboxes = List.of();

  Polls(String name, long systemIdentifier) {
    scene.systemIdentifier = systemIdentifier;
    server = ServerStatus.starting(name);
  }

  static Subject subject(String slot) {
    return new Subject("main", Subject.Type.SLOT, "", slot);
  }

  static Finding finding(Subject subject, String kind, Severity severity, String cause) {
    return new Finding(
        subject,
        new Diagnosis(Condition.valueOf(kind.toUpperCase(Locale.ROOT)), severity, cause, List.of()),
        null,
        null);
  }

  static SlotAssessment slot(Verdict verdict, Severity severity) {
    return slot("outbox", verdict, severity);
  }

  static SlotAssessment slot(String name, Verdict verdict, Severity severity) {
    List<Action> actions = Action.texts("First", "Second", "Third");
    Judgement judgement =
        Judgements.of(verdict, severity, List.of(), "Because of <tests> & more", actions);
    return new SlotAssessment(
        name, true, null, Absence.UNKNOWN, null, null, null, List.of(judgement));
  }

  /** From the next poll on there is a polled outbox, whose oldest event has waited for so long. */
  Polls polled(Duration oldest) {
    return outbox(OutboxMode.POLLING, null, oldest);
  }

  /** The same for one that slot {@code outbox} relays; without an age it is unknown. */
  Polls retained(Duration oldest) {
    return outbox(OutboxMode.RETAINED, "outbox", oldest);
  }

  private Polls outbox(OutboxMode mode, String slot, Duration oldest) {
    OutboxSample sample =
        new OutboxSample(
            new OutboxWatch("public", "events", mode, slot, null),
            Reading.unknown(Reason.NOT_APPLICABLE, ""),
            Reading.unknown(Reason.FAILED, ""),
            oldest == null
                ? Reading.unknown(Reason.TIMED_OUT, "55P03")
                : Reading.known(new WaitingRows(1, oldest)),
            null,
            null);
    outboxes = List.of(OutboxStatuses.of(sample, oldest));
    return this;
  }

  Polls succeed(SlotAssessment... slots) {
    scene.now = scene.now.plus(STEP);
    var look =
        new org.outboxconnect.diagnosis.internal.status.Look(
            scene.sample(),
            Arrays.asList(slots),
            Map.of(),
            outboxes,
            0,
            Duration.ZERO,
            Commands.UNKNOWN);
    server =
        new ServerStatus(
            server.server(),
            look,
            null,
            scene.now,
            server.polls() + 1,
            server.failedPolls(),
            List.of());
    return this;
  }

  Polls fail() {
    scene.now = scene.now.plus(STEP);
    server =
        new ServerStatus(
            server.server(),
            server.look(),
            new Reading.Unknown<>(Reason.FAILED, "08001 refused"),
            scene.now,
            server.polls() + 1,
            server.failedPolls() + 1,
            List.of());
    return this;
  }

  Instant now() {
    return scene.now;
  }

  ServerStatus server() {
    return server;
  }

  MonitorStatus status(ServerStatus... others) {
    List<ServerStatus> servers = new ArrayList<>(List.of(server));
    servers.addAll(Arrays.asList(others));
    return new MonitorStatus(scene.now, STEP, servers, List.of(), List.of(), Thresholds.DEFAULTS);
  }
}
