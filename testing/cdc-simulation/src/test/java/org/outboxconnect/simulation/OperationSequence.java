package org.outboxconnect.simulation;

import static org.outboxconnect.simulation.Ledger.require;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.Flag;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.FallbackStore;
import org.outboxconnect.simulation.Schedule.Action;

/** Chooses what writers, the connector and an operator do next in a {@link Comparison}. */
final class OperationSequence {

  private static final int OPERATIONS = 150;
  private static final ChangeInspector INSPECTOR =
      new ChangeInspector(CdcSimulation.config(true, false).given());

  private record Heartbeat(long micros, Map<ComparedDatabase, Long> endLsn) {}

  private final long seed;
  private final Schedule schedule;
  private final Comparison both;
  private final ComparedPostgres postgres;
  private final Set<Integer> openWriters = new TreeSet<>();
  private final List<Heartbeat> unconfirmed = new ArrayList<>();
  private long acknowledgedMicros;
  private boolean hasSlot = true;
  private int lastNumber;

  OperationSequence(long seed, ComparedModel model, ComparedPostgres postgres) {
    this.seed = seed;
    this.schedule = new Schedule(seed);
    this.both = new Comparison(schedule, model, postgres);
    this.postgres = postgres;
  }

  /** Returns the steps, or throws an error with the seed and the steps at the first difference. */
  List<String> run() {
    try {
      register();
      settleCopies();
      chooseCopyAfter();
      for (int i = 0; i < OPERATIONS; i++) {
        schedule.runOneOf(schedule.chance(50) ? atAnyTime() : hasSlot ? withSlot() : withoutSlot());
      }
      return schedule.steps();
    } catch (AssertionError | RuntimeException failure) {
      throw new AssertionError(
          "Seed %d has failed. Repeat it with -Dagreement.first=%d -Dagreement.seeds=1. Its steps:%n%s%n%s"
              .formatted(seed, seed, String.join("\n", schedule.steps()), failure.getMessage()),
          failure);
    }
  }

  private List<Action> atAnyTime() {
    return List.of(
        new Action(50, this::write),
        new Action(25, () -> endTransaction(schedule.between(1, 3))),
        new Action(8, () -> both.moveClock(schedule.between(10, 30))),
        new Action(1, () -> both.moveClock(-schedule.oneOf(List.of(20, 3_600)))),
        new Action(4, this::chooseCopyAfter),
        new Action(6, () -> both.run("clear the gap", ComparedDatabase::clearGap)));
  }

  private List<Action> withSlot() {
    return List.of(
        new Action(35, this::heartbeat),
        new Action(20, this::confirm),
        new Action(20, this::settleCopies),
        new Action(10, this::deliverFallbackRows),
        new Action(3, this::register),
        new Action(6, this::loseSlot),
        new Action(3, this::advanceSlot),
        new Action(2, this::recover));
  }

  private List<Action> withoutSlot() {
    return List.of(
        new Action(5, this::recoverPartly),
        new Action(3, this::recover),
        new Action(1, () -> both.run("call outbox_slot_gone", ComparedDatabase::slotGone)),
        new Action(2, this::createSlot));
  }

  private void write() {
    int writer = schedule.between(1, 3);
    Event.Mode mode = schedule.oneOf(Event.Mode.OF_WRITE_FUNCTIONS);
    Event event = new Event(++lastNumber, "order", "a" + writer, mode, Event.Payload.VALID);
    openWriters.add(writer);
    both.run("writer " + writer + " writes " + event, database -> database.write(writer, event));
    if (schedule.chance(60)) {
      endTransaction(writer);
    }
  }

  private void endTransaction(int writer) {
    if (openWriters.remove(writer)) {
      boolean commits = schedule.chance(90);
      both.run(
          "writer " + writer + (commits ? " commits" : " rolls back"),
          database -> database.endTransaction(writer, commits));
    }
  }

  private void chooseCopyAfter() {
    CopyAfter setting = schedule.oneOf(List.of(CopyAfter.values()));
    both.run("set copy-after to " + setting.text, database -> database.setCopyAfter(setting));
  }

  private void register() {
    acknowledgedMicros = 0;
    both.run("start a task", database -> database.store().register());
  }

  private void heartbeat() {
    if (!unconfirmed.isEmpty() && schedule.chance(70)) {
      acknowledgedMicros = schedule.oneOf(unconfirmed).micros;
    }
    both.run(
        "heartbeat, acknowledging " + acknowledgedMicros,
        database ->
            database.store().writeHeartbeat(database.store().register(), acknowledgedMicros));
    unconfirmed.add(new Heartbeat(both.micros(), both.askEach(ComparedDatabase::markWal)));
  }

  private void confirm() {
    if (unconfirmed.isEmpty()) {
      return;
    }
    int index = schedule.between(0, unconfirmed.size() - 1);
    Heartbeat heartbeat = unconfirmed.get(index);
    unconfirmed.subList(0, index + 1).clear();
    acknowledgedMicros = heartbeat.micros;
    both.run(
        "confirm the heartbeat of " + heartbeat.micros,
        database -> {
          long lsn = heartbeat.endLsn.get(database);
          database.store().slot().recordConfirmation(lsn);
          database.store().slot().advanceTo(lsn);
        });
  }

  private void settleCopies() {
    int rows = schedule.between(1, 4);
    both.call(
        "settle copies, up to " + rows,
        database -> database.settleCopies(rows, postgres.copiesBeforeRestartLsn()));
  }

  private void deliverFallbackRows() {
    int rows = schedule.between(1, 5);
    both.call(
        "deliver fallback rows, up to " + rows,
        database -> deliver(database.store().fallbackRows(), rows));
  }

  private static List<Integer> deliver(FallbackStore store, int rows) throws SQLException {
    List<Flag> flags = store.flags(0).flags().stream().limit(rows).toList();
    if (flags.isEmpty()) {
      return List.of();
    }
    Map<Flag, SourceRecord> records = store.read(flags.get(0).table(), flags, Position.NONE);
    require(records.size() == flags.size(), "Some of %s have no row", flags);
    store.delete(flags);
    return flags.stream().map(records::get).map(INSPECTOR::eventId).map(Event::numberOf).toList();
  }

  private void loseSlot() {
    hasSlot = false;
    unconfirmed.clear();
    both.run("drop the slot", ComparedDatabase::dropSlot);
  }

  private void advanceSlot() {
    unconfirmed.clear();
    both.run(
        "advance the slot by hand",
        database -> database.store().slot().advanceTo(database.markWal()));
  }

  private void recoverPartly() {
    both.run("record the gap", ComparedDatabase::recordGap);
    for (int left = schedule.between(0, 2); left > 0; left--) {
      int rows = schedule.between(1, 2);
      both.call("restore a batch of " + rows, database -> database.restoreBatch(rows));
    }
  }

  private void recover() {
    endAllTransactions();
    both.run("recover", ComparedDatabase::recover);
    hasSlot = true;
  }

  private void createSlot() {
    endAllTransactions();
    both.run("create the slot", ComparedDatabase::createSlot);
    hasSlot = true;
    if (schedule.chance(60)) {
      both.run("call outbox_slot_made", ComparedDatabase::slotMade);
    }
  }

  /** The creation of a slot waits for them. */
  private void endAllTransactions() {
    List.copyOf(openWriters).forEach(this::endTransaction);
  }
}
