package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;

/**
 * Services whose transactions overlap. Each locks an aggregate either before it writes its event,
 * or only just before it commits.
 */
final class Writers {
  static final List<String> AGGREGATE_TYPES = List.of("order", "invoice");

  private static final int MAX_OPEN = 3;

  /**
   * @param endsPercent how likely it is to take its turn to end
   */
  private record Open(
      MemoryServer.Transaction transaction,
      boolean locksFirst,
      int endsPercent,
      List<Event> events) {}

  /** A writer whose commit is invisible until its events are cleared. */
  private record Committing(Open writer, MemoryServer.Commit commit) {}

  private final MemoryServer server;
  private final Schedule schedule;
  private final Ledger ledger;
  private final int aggregatesPerType;
  private final int badPercent;
  private final int appendsFirstPercent;
  private final int secondOutboxPercent;
  private final int asynchronousPercent;

  /** How many commits the slot can deliver before they are visible. */
  private final int invisiblePercent;

  private final List<Open> open = new ArrayList<>();
  private final List<Committing> committing = new ArrayList<>();

  /** The IDs that another event may get once their rows are gone, but never at their positions. */
  private final List<String> reusableIds = new ArrayList<>();

  private int lastNumber;

  Writers(MemoryServer server, Schedule schedule, Ledger ledger, boolean writeBadEvents) {
    this.server = server;
    this.schedule = schedule;
    this.ledger = ledger;
    this.aggregatesPerType = schedule.between(1, 3);
    this.appendsFirstPercent = schedule.oneOf(List.of(0, 50, 100));
    this.badPercent = writeBadEvents ? schedule.oneOf(List.of(0, 5, 15, 30)) : 0;
    this.secondOutboxPercent = schedule.oneOf(List.of(0, 0, 10, 50));
    boolean waits = server.standby == MemoryServer.Standby.SYNCHRONOUS;
    this.asynchronousPercent = waits ? 0 : schedule.oneOf(List.of(0, 30, 100));
    this.invisiblePercent = waits ? 100 : schedule.oneOf(List.of(0, 0, 30, 100));
  }

  /** Call it when the server has ended all connections. */
  void reconnect() {
    open.clear();
    committing.clear();
    reusableIds.clear();
  }

  void write() {
    if (open.isEmpty() || (open.size() < MAX_OPEN && schedule.chance(30))) {
      MemoryServer.Transaction transaction = server.begin();
      transaction.movesAlways = schedule.chance(appendsFirstPercent / 10);
      transaction.isAsynchronous = schedule.chance(asynchronousPercent);
      boolean locksFirst = !schedule.chance(appendsFirstPercent);
      open.add(new Open(transaction, locksFirst, schedule.chance(5) ? 5 : 100, new ArrayList<>()));
    }
    Open writer = schedule.oneOf(open);
    Event event =
        new Event(
            lastNumber + 1,
            anyOutbox(),
            schedule.oneOf(AGGREGATE_TYPES),
            "a" + schedule.between(1, aggregatesPerType),
            schedule.chance(badPercent)
                ? schedule.oneOf(Event.Payload.BESIDE_LOW_LIMITS)
                : Event.Payload.VALID);
    if (!writer.locksFirst || !isLockedByAnother(event, writer)) {
      lastNumber++;
      writeRow(withReusedId(event), writer);
    }
  }

  private long anyOutbox() {
    return schedule.chance(secondOutboxPercent) ? MemoryServer.SECOND : MemoryServer.FIRST;
  }

  private void writeRow(Event event, Open writer) {
    writer.events.add(event);
    writer.transaction.write(event);
    schedule.note("write " + event);
    if (schedule.chance(10)) {
      writer.transaction.delete(event);
      schedule.note("delete the own row");
    }
  }

  /** Sometimes gives the event the ID of a recent one whose row is gone. */
  private Event withReusedId(Event event) {
    List<String> free =
        reusableIds.stream()
            .skip(Math.max(0, reusableIds.size() - 6))
            .filter(id ->
                server.tables().pending.keySet().stream().noneMatch(row -> id.equals(row.id())))
            .filter(id ->
                open.stream()
                    .flatMap(writer -> writer.events.stream())
                    .noneMatch(each -> each.rowId().equals(id)))
            .toList();
    if (!free.isEmpty() && schedule.chance(30)) {
      String reused = schedule.oneOf(free);
      reusableIds.remove(reused);
      return event.withRowId(reused);
    }
    reusableIds.add(event.rowId());
    return event;
  }

  private boolean isLockedByAnother(Event event, Open writer) {
    return Stream.concat(
            open.stream().filter(Open::locksFirst), committing.stream().map(Committing::writer))
        .filter(other -> !other.equals(writer))
        .flatMap(other -> other.events.stream())
        .anyMatch(written -> written.aggregate().equals(event.aggregate()));
  }

  void endTransaction() {
    Open writer = open.isEmpty() ? null : schedule.oneOf(open);
    if (writer == null
        || !schedule.chance(writer.endsPercent)
        || writer.events.stream().anyMatch(event -> isLockedByAnother(event, writer))) {
      return;
    }
    open.remove(writer);
    if (schedule.chance(10)) {
      schedule.note("roll back " + numbersOf(writer));
      writer.transaction.end();
      return;
    }
    MemoryServer.Commit commit = writer.transaction.commit();
    ledger.committed(commit);
    schedule.note("commit " + numbersOf(writer) + " at " + commit.startLsn());
    if (schedule.chance(invisiblePercent)) {
      committing.add(new Committing(writer, commit));
      ledger.shownLate(writer.events);
      server.invisible.add(commit.startLsn());
    } else {
      writer.transaction.end();
    }
  }

  private static List<Integer> numbersOf(Open writer) {
    return writer.events.stream().map(Event::number).toList();
  }

  /** Makes a commit visible, which releases its aggregates, or releases its lock on the table. */
  void finishCommit() {
    Committing each = committing.isEmpty() ? null : schedule.oneOf(committing);
    if (each == null
        || (server.standby == MemoryServer.Standby.SYNCHRONOUS
            && !server.isOnStandby(each.commit.endLsn()))) {
      return;
    } else if (server.invisible.remove(each.commit.startLsn())) {
      schedule.note("show " + numbersOf(each.writer));
      each.writer.events.clear();
    } else {
      committing.remove(each);
      each.writer.transaction.end();
    }
  }

  /** Lets an outbox without rows count from 1 again. It can pass its old position at once. */
  void restartSequence() {
    long outbox = schedule.oneOf(MemoryServer.OUTBOXES).oid();
    PendingStore.Sequence before = server.sequence(outbox);
    if (isLocked(outbox)
        || server.tables().pending.keySet().stream().anyMatch(key -> key.outbox() == outbox)) {
      return;
    }
    schedule.note("restart the sequence of " + outbox);
    server.alterSequence(outbox, Long.MIN_VALUE, before.isOrdered());
    reusableIds.clear();
    for (int left = schedule.between(0, 3); left > 0; left--) {
      var _ = commit(outbox, "order", "restarted", Event.Payload.VALID);
    }
  }

  private boolean isLocked(long outbox) {
    return server.writers.stream().anyMatch(writer -> writer.hasLocked(outbox));
  }

  void cacheSequence() {
    setOrdered(anyOutbox(), false);
  }

  void repairSequences() {
    MemoryServer.OUTBOXES.forEach(outbox -> setOrdered(outbox.oid(), true));
  }

  private void setOrdered(long outbox, boolean isOrdered) {
    if (!isLocked(outbox) && server.sequence(outbox).isOrdered() != isOrdered) {
      schedule.note((isOrdered ? "repair" : "cache") + " the sequence of " + outbox);
      server.alterSequence(outbox, server.sequence(outbox).lastDrawn(), isOrdered);
    }
  }

  /** Adds a row that neither the stream nor the sequence shows. */
  void loadRow() {
    Event event = new Event(++lastNumber, anyOutbox(), "order", "loaded", Event.Payload.VALID);
    MemoryServer.Transaction transaction = server.begin();
    transaction.load(event);
    ledger.shownLate(List.of(event));
    commitAtOnce(transaction, event);
  }

  void commitValidEvent(String type) {
    var _ = commit(anyOutbox(), type, "new" + lastNumber, Event.Payload.VALID);
  }

  /** Commits one event in a transaction of its own. */
  Event commit(long outbox, String type, String key, Event.Payload payload) {
    Event event = new Event(++lastNumber, outbox, type, key, payload);
    MemoryServer.Transaction transaction = server.begin();
    transaction.write(event);
    commitAtOnce(transaction, event);
    return event;
  }

  private void commitAtOnce(MemoryServer.Transaction transaction, Event event) {
    ledger.committed(transaction.commit());
    server.awaitSynchronousStandby();
    transaction.end();
    schedule.note("commit " + event);
  }
}
