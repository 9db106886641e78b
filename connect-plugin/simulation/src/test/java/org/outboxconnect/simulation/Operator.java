package org.outboxconnect.simulation;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.relay.internal.engine.ParkedRetries;
import org.outboxconnect.simulation.Schedule.Action;

/** Retries, corrects and discards held events. */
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
    resolveOneOf(key -> server.tables().held.get(key).reason().state() != HeldState.QUEUED);
  }

  void resolveEventThatNeedsIt() {
    resolveOneOf(this::needsOperator);
  }

  private boolean needsOperator(RowKey key) {
    Tables.HeldRow held = server.tables().held.get(key);
    Tables.OutboxRow row = server.tables().pending.get(key);
    return held.isParked()
        && (row == null // a frozen task has listed it after its delivery
            || row.event().payload() != Event.Payload.VALID
            || !held.hasFailed() // it was dropped after a probe
            || held.attempts() > ParkedRetries.MAX_RETRIES);
  }

  private void resolveOneOf(Predicate<RowKey> isCandidate) {
    List<RowKey> keys = server.tables().held.keySet().stream().filter(isCandidate).toList();
    if (keys.isEmpty()) {
      return;
    }
    RowKey key = schedule.oneOf(keys);
    beforeResolving.accept(key.id());
    String row = " " + Wire.namesOf(List.of(key));
    schedule.runOneOf(
        List.of(
            new Action(1, schedule.noted("retry" + row, () -> commands.retry(key))),
            new Action(3, schedule.noted("correct" + row, () -> commands.correctAndRetry(key))),
            new Action(1, schedule.noted("discard" + row, () -> discard(key)))));
  }

  private void discard(RowKey key) {
    Optional.ofNullable(server.tables().pending.get(key))
        .ifPresent(row -> ledger.discarded(row.event()));
    commands.discard(key);
  }
}
