package org.outboxconnect.simulation;

import java.util.List;
import java.util.function.Consumer;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.relay.internal.engine.ParkedRetries;
import org.outboxconnect.simulation.Schedule.Action;

/** Resolves parked events, recovers the slot, clears gaps and changes when writers copy. */
final class Operator {

  private final MemoryCopies copies;
  private final MemoryServer server;
  private final MemoryCommands commands;
  private final Schedule schedule;
  private final Ledger ledger;
  private MemoryRecovery recovery;

  /** Gets the ID of each event before it is resolved. */
  Consumer<String> beforeResolving = id -> {};

  Operator(MemoryCopies copies, Schedule schedule, Ledger ledger) {
    this.copies = copies;
    this.server = copies.server();
    this.commands = new MemoryCommands(server);
    this.schedule = schedule;
    this.ledger = ledger;
  }

  /** Also meddles with events that would have left by themselves. */
  void resolveEvent() {
    resolveOneOf(commands.stoppedEvents());
  }

  void resolveEventThatNeedsIt() {
    resolveOneOf(commands.stoppedEvents().stream().filter(this::needsOperator).toList());
  }

  private boolean needsOperator(Tables.HeldRow row) {
    return row.state() == HeldState.PARKED
        && (!row.columns().texts().contains(Event.Payload.VALID.json)
            || row.refusal() == Tables.Refusal.NONE // it was dropped after a probe
            || row.failure().attempts() > ParkedRetries.MAX_RETRIES);
  }

  private void resolveOneOf(List<Tables.HeldRow> events) {
    if (events.isEmpty()) {
      return;
    }
    String id = schedule.oneOf(events).id();
    beforeResolving.accept(id);
    String event = " #" + Event.numberOf(id);
    schedule.runOneOf(
        List.of(
            new Action(1, schedule.noted("retry" + event, () -> commands.retry(id))),
            new Action(3, schedule.noted("correct" + event, () -> commands.correctAndRetry(id))),
            new Action(1, schedule.noted("discard" + event, () -> discard(id)))));
  }

  private void discard(String id) {
    List<Tables.HeldRow> rows =
        server.tables().held.values().stream().filter(row -> row.id().equals(id)).toList();
    List<Tables.HeldRow> stopped =
        commands.stoppedEvents().stream().filter(rows::contains).toList();
    commands.discard(id);
    stopped.forEach(row -> ledger.discarded(row.eventId(), rows.size() == 1));
  }

  void recover() {
    if (server.heals) {
      return; // The relay needs no operator for its slot.
    } else if (isRecovering()) {
      continueRecovery();
    } else if (server.slot() != null) {
      commands.resend().forEach(event -> schedule.note("resend #" + event.number()));
    } else if (schedule.chance(30)) {
      recreateSlotByHand();
    } else {
      schedule.note("start a recovery");
      recovery = new MemoryRecovery(copies);
    }
  }

  private void recreateSlotByHand() {
    // Only a connector's record of its position reveals a slot that was replaced without this call.
    if (server.tables().announcedLsn == 0 || schedule.chance(30)) {
      schedule.note("call outbox_slot_gone");
      copies.slotGone();
    }
    schedule.note("recreate the slot by hand");
    server.createSlot();
  }

  void continueRecovery() {
    if (isRecovering()) {
      MemoryRecovery.Stage stage = recovery.step(schedule.between(1, 4));
      schedule.note("recovery: " + stage + ", copies left: " + server.tables().copies.size());
    }
  }

  void interruptRecovery() {
    if (isRecovering()) {
      schedule.note("interrupt the recovery");
      recovery = null;
    }
  }

  private boolean isRecovering() {
    return recovery != null && recovery.isRunning();
  }

  void clearGap() {
    if (server.tables().gap != null) {
      schedule.note("clear " + server.tables().gap);
      ledger.gaps.readGap();
      server.gaps.clear();
    }
  }

  void chooseCopyAfter() {
    CopyAfter setting = schedule.oneOf(List.of(CopyAfter.values()));
    schedule.note("set copy-after to " + setting.text + " at " + server.micros());
    copies.setCopyAfter(setting);
  }
}
