package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Services whose transactions overlap. Each locks an aggregate either before it writes its event,
 * or only just before it commits.
 */
final class Writers {

  static final List<String> AGGREGATE_TYPES = List.of("order", "invoice");
  private static final int MAX_OPEN = 3;

  private record Open(
      MemoryServer.Transaction transaction,
      int serverStarts,
      boolean locksFirst,
      List<Event> events) {}

  private final MemoryServer server;
  private final Schedule schedule;
  private final Ledger ledger;
  private final int aggregatesPerType;
  private final int badPercent;
  private final List<Open> open = new ArrayList<>();
  private final List<Open> committing = new ArrayList<>();
  private final List<String> transientIds = new ArrayList<>();
  private final int appendsFirstPercent;

  /** How many transactions the slot misses without a sign. */
  int missedPercent;

  /** How many commits the slot can deliver before they are visible. */
  int invisiblePercent;

  Writers(MemoryServer server, Schedule schedule, Ledger ledger, boolean writeBadEvents) {
    this.server = server;
    this.schedule = schedule;
    this.ledger = ledger;
    this.aggregatesPerType = schedule.between(1, 3);
    this.appendsFirstPercent = schedule.oneOf(List.of(0, 50, 100));
    this.badPercent = writeBadEvents ? schedule.oneOf(List.of(0, 5, 15, 30)) : 0;
  }

  void write() {
    open.removeIf(writer -> writer.serverStarts != server.starts());
    if (open.isEmpty() || (open.size() < MAX_OPEN && schedule.chance(30))) {
      MemoryServer.Transaction transaction = server.begin();
      transaction.movesAlways = schedule.chance(appendsFirstPercent / 10);
      boolean locksFirst = !schedule.chance(appendsFirstPercent);
      open.add(new Open(transaction, server.starts(), locksFirst, new ArrayList<>()));
    }
    Open writer = schedule.oneOf(open);
    Event event =
        next(
            schedule.oneOf(AGGREGATE_TYPES),
            "a" + schedule.between(1, aggregatesPerType),
            schedule.oneOf(List.of(Event.Mode.values())));
    if (writer.locksFirst && isLockedByAnother(event, writer)) {
      return;
    } else if (event.mode() == Event.Mode.RETAINED && schedule.chance(20)) {
      List<Event> both =
          List.of(event, next(event.aggregateType(), event.aggregateId(), event.mode()));
      writer.events.addAll(both);
      writer.transaction.copy(both);
      schedule.note("copy " + both);
    } else {
      writeRow(event.mode() == Event.Mode.TRANSIENT ? withReusedId(event) : event, writer);
    }
  }

  private void writeRow(Event event, Open writer) {
    if (writer.events.isEmpty() && schedule.chance(missedPercent)) {
      writer.transaction.isMissed = true;
      server.hasMissedRows = true;
    }
    writer.events.add(event);
    writer.transaction.write(event);
    schedule.note(
        "write %s with the ID of #%d%s"
            .formatted(
                event,
                Event.numberOf(event.rowId()),
                writer.transaction.isMissed ? ", which the slot misses" : ""));
  }

  /** Sometimes gives the event the ID of a recent one whose row is gone. */
  private Event withReusedId(Event event) {
    List<String> free =
        transientIds.stream()
            .skip(Math.max(0, transientIds.size() - 6))
            .filter(id -> !server.tables().outbox.containsKey(id))
            .filter(id ->
                open.stream()
                    .flatMap(writer -> writer.events.stream())
                    .noneMatch(each -> each.rowId().equals(id)))
            .toList();
    if (!free.isEmpty() && schedule.chance(40)) {
      return event.withRowId(schedule.oneOf(free));
    }
    transientIds.add(event.rowId());
    return event;
  }

  /** Adds a row with an old position that never passes the slot, as an attached partition does. */
  void loadOldRow() {
    load(-nextNumber());
  }

  /** Adds a row with the highest position that never passes the slot. */
  void loadNewRow() {
    load(nextNumber());
  }

  private void load(int number) {
    Event event =
        new Event(
            number, "order", "loaded" + Math.abs(number), Event.Mode.RETAINED, Event.Payload.VALID);
    MemoryServer.Transaction transaction = server.begin();
    transaction.isMissed = true;
    server.hasMissedRows = true;
    transaction.write(event);
    ledger.committed(transaction.commit());
    schedule.note("load " + event);
  }

  /** Inserts and deletes a row in one transaction. Such an event has no promise of order. */
  void writeOnlyToWal() {
    int number = nextNumber();
    Event event =
        new Event(number, "order", "direct" + number, Event.Mode.TRANSIENT, Event.Payload.VALID);
    MemoryServer.Transaction transaction = server.begin();
    transaction.deletesRows = true;
    transaction.write(event);
    Open writer = new Open(transaction, server.starts(), true, new ArrayList<>(List.of(event)));
    MemoryServer.Commit commit = transaction.commit();
    ledger.committedOnlyToWal(commit);
    showNowOrLater(writer, commit);
    schedule.note("insert and delete " + event + " at " + commit.startLsn());
  }

  private void showNowOrLater(Open writer, MemoryServer.Commit commit) {
    if (schedule.chance(invisiblePercent)) {
      committing.add(writer);
      ledger.shownLate(writer.events);
      server.invisible.put(commit.startLsn(), writer.transaction);
      server.locking.add(writer.transaction);
    }
  }

  /** Makes a commit visible, which releases its aggregates, or releases its lock on the table. */
  void finishCommit() {
    committing.removeIf(writer -> writer.serverStarts != server.starts());
    if (!committing.isEmpty()) {
      Open writer = schedule.oneOf(committing);
      if (server.invisible.values().remove(writer.transaction)) {
        schedule.note("show " + writer.events.stream().map(Event::number).toList());
        writer.events.clear();
      } else {
        committing.remove(writer);
        server.locking.remove(writer.transaction);
      }
    }
  }

  void commitValidEvent(String type) {
    var _ = commit(type, "new" + (server.lastPosition + 1), Event.Payload.VALID);
  }

  /** Commits one event in a transaction of its own. */
  Event commit(String type, String key, Event.Payload payload) {
    Event event = new Event(nextNumber(), type, key, Event.Mode.RETAINED, payload);
    MemoryServer.Transaction transaction = server.begin();
    transaction.write(event);
    ledger.committed(transaction.commit());
    schedule.note("commit " + event);
    return event;
  }

  private Event next(String aggregateType, String aggregateId, Event.Mode mode) {
    Event.Payload payload =
        schedule.chance(badPercent)
            ? schedule.oneOf(Event.Payload.BESIDE_LOW_LIMITS)
            : Event.Payload.VALID;
    return new Event(nextNumber(), aggregateType, aggregateId, mode, payload);
  }

  private int nextNumber() {
    return (int) ++server.lastPosition;
  }

  private boolean isLockedByAnother(Event event, Open writer) {
    return Stream.concat(open.stream().filter(Open::locksFirst), committing.stream())
        .filter(other -> !other.equals(writer))
        .flatMap(other -> other.events.stream())
        .anyMatch(written -> written.aggregate().equals(event.aggregate()));
  }

  void endTransaction() {
    open.removeIf(writer -> writer.serverStarts != server.starts());
    if (open.isEmpty()) {
      return;
    }
    Open writer = schedule.oneOf(open);
    committing.removeIf(other -> other.serverStarts != server.starts());
    if (writer.events.stream().anyMatch(event -> isLockedByAnother(event, writer))) {
      return;
    }
    open.remove(writer);
    if (schedule.chance(90)) {
      MemoryServer.Commit commit = writer.transaction.commit();
      ledger.committed(commit);
      showNowOrLater(writer, commit);
      schedule.note(
          "commit "
              + commit.changes().stream().map(change -> change.event().number()).toList()
              + " with the positions "
              + writer.events.stream()
                  .map(event -> commit.tables().outbox.get(event.rowId()).position())
                  .toList()
              + " at "
              + commit.startLsn());
    } else {
      writer.transaction.rollBack();
    }
  }
}
