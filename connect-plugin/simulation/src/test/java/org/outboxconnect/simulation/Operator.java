package org.outboxconnect.simulation;

import java.util.List;
import java.util.function.Consumer;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.relay.internal.engine.ParkedRetries;
import org.outboxconnect.simulation.Schedule.Action;

/** Resolves parked events, and clears gaps. */
final class Operator {

  private final MemoryServer server;
  private final MemoryCommands commands;
  private final Schedule schedule;
  private final Ledger ledger;

  /** Gets the ID of each event before it is resolved. */
  Consumer<String> beforeResolving = id -> {};

  Operator(MemoryServer server, Schedule schedule, Ledger ledger) {
    this.server = server;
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

  void clearGap() {
    if (server.tables().hasGap) {
      schedule.note("clear the gap");
      server.update(tables -> tables.hasGap = false);
    }
  }
}
