package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.List;

/** Services whose transactions overlap. Each locks an aggregate before it writes its event. */
final class Writers {

  static final List<String> AGGREGATE_TYPES = List.of("order", "invoice");
  private static final int MAX_OPEN = 3;

  private record Open(
      MemoryServer.Transaction transaction,
      int serverStarts,
      boolean sawSlot,
      List<Event> events) {}

  private final MemoryServer server;
  private final Schedule schedule;
  private final Ledger ledger;
  private final int aggregatesPerType;
  private final int badPercent;
  private final int fallbackPercent;
  private final MemoryCopies copies;
  private final CopyCheck copyCheck;
  private final int needlessCopyPercent;
  private final List<Open> open = new ArrayList<>();
  private int lastNumber;

  Writers(MemoryCopies copies, Schedule schedule, Ledger ledger, boolean writeBadEvents) {
    this.copies = copies;
    this.server = copies.server();
    this.schedule = schedule;
    this.ledger = ledger;
    this.aggregatesPerType = schedule.between(1, 3);
    this.badPercent = writeBadEvents ? schedule.oneOf(List.of(0, 5, 15, 30)) : 0;
    this.fallbackPercent = schedule.oneOf(List.of(0, 0, 5, 25));
    this.copyCheck = new CopyCheck(server, ledger);
    this.needlessCopyPercent = schedule.oneOf(List.of(0, 30));
  }

  void write() {
    open.removeIf(writer -> writer.serverStarts != server.starts());
    if (open.isEmpty() || (open.size() < MAX_OPEN && schedule.chance(30))) {
      open.add(new Open(server.begin(), server.starts(), server.slot() != null, new ArrayList<>()));
    }
    Open writer = schedule.oneOf(open);
    Event event =
        next(
            schedule.oneOf(AGGREGATE_TYPES),
            "a" + schedule.between(1, aggregatesPerType),
            schedule.oneOf(List.of(Event.Mode.values())));
    if (isLockedByAnother(event, writer)) {
      return;
    }
    writer.events.add(event);
    // A writer's check of the slot can be out of date, either way.
    boolean asFallbackRow =
        (server.slot() == null && event.mode() != Event.Mode.RETAINED)
            ? !writer.sawSlot || schedule.chance(70)
            : schedule.chance(fallbackPercent);
    if (!asFallbackRow && event.mode() == Event.Mode.RETAINED && schedule.chance(20)) {
      Event second = next(event.aggregateType(), event.aggregateId(), event.mode());
      writer.transaction.copy(List.of(event, second));
      schedule.note("copy " + event + " and " + second);
    } else {
      writer.transaction.write(event, asFallbackRow);
      schedule.note("write " + event + (asFallbackRow ? " as a fallback row" : ""));
      if (!asFallbackRow && event.mode() != Event.Mode.RETAINED && storesCopy(event)) {
        writer.transaction.storeCopy(event);
        schedule.note("store a safety copy of #" + event.number());
      }
    }
  }

  /** Only an event that passes tells failing events from an outage. */
  void commitValidEvent() {
    commitValidEvent(schedule.oneOf(AGGREGATE_TYPES));
  }

  void commitValidEvent(String type) {
    var unused = commit(type, "new" + (lastNumber + 1), Event.Payload.VALID);
  }

  /** Commits one event in a transaction of its own. */
  Event commit(String type, String key, Event.Payload payload) {
    Event event = new Event(++lastNumber, type, key, Event.Mode.RETAINED, payload);
    MemoryServer.Transaction transaction = server.begin();
    transaction.write(event, server.slot() == null);
    ledger.committed(transaction.commit());
    schedule.note("commit " + event);
    return event;
  }

  /** An old snapshot makes a writer copy needlessly. */
  private boolean storesCopy(Event event) {
    long now = server.micros();
    boolean isNeeded = copies.areNeeded(now);
    copyCheck.written(event, now, isNeeded);
    return isNeeded
        || (schedule.chance(needlessCopyPercent)
            && copies.areNeeded(now + CopyAfter.DEFAULT.micros));
  }

  private Event next(String aggregateType, String aggregateId, Event.Mode mode) {
    Event.Payload payload =
        schedule.chance(badPercent)
            ? schedule.oneOf(Event.Payload.BESIDE_LOW_LIMITS)
            : Event.Payload.VALID;
    return new Event(++lastNumber, aggregateType, aggregateId, mode, payload);
  }

  private boolean isLockedByAnother(Event event, Open writer) {
    return open.stream()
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
    open.remove(writer);
    if (schedule.chance(90)) {
      MemoryServer.Commit commit = writer.transaction.commit();
      ledger.committed(commit);
      schedule.note(
          "commit "
              + commit.changes().stream().map(change -> change.event().number()).toList()
              + " at "
              + commit.startLsn());
    } else {
      writer.transaction.rollBack();
    }
  }
}
