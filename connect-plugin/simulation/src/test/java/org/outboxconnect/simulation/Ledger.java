package org.outboxconnect.simulation;

import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.simulation.MemoryServer.Commit;
import org.outboxconnect.simulation.MemoryServer.Standby;

/** Knows what was committed and what Kafka has, and checks the guarantees against them. */
final class Ledger {
  /** Why a server has returned to an earlier state. */
  enum Setback {
    CRASH,
    PROMOTION,
    RESTORE
  }

  final boolean isExactlyOnce;
  private final MemoryServer server;
  private final Map<Integer, Event> everCommitted = new HashMap<>();

  /** The commits that nothing has undone. */
  private final Map<Event, Commit> commits = new HashMap<>();

  /** In the order of their commits. */
  private final Set<Event> undelivered = new LinkedHashSet<>();

  private final Set<Event> delivered = new HashSet<>();
  private final Set<Event> discarded = new HashSet<>();

  /** The number of the task that has last sent each event. */
  private final Map<Event, Integer> senders = new HashMap<>();

  /** The number of the latest task at each discard that nothing can have undone. */
  private final Map<Event, Integer> discardedDuringTask = new HashMap<>();

  /** The known ordering exceptions apply to these. */
  private final Set<Event> mayBeOvertaken = new HashSet<>();

  /** The relay has reported that exactly-once may not hold for these. */
  private final Set<Event> mayRepeat = new HashSet<>();

  /** A setback can have undone the settling of these. */
  private final Set<Event> mayBeSentAgain = new HashSet<>();

  /** No relay could have foreseen that these would be undone. */
  private final Set<Event> mayBeUndone = new HashSet<>();

  /** No pass could see these for some time after their commits. */
  private final Set<Event> shownLate = new HashSet<>();

  private boolean hadZombie;
  private boolean mayHaveGap;
  private int tasks;
  private int duplicates;
  private int streamed;
  private Tables checkedTables;

  Ledger(MemoryServer server, boolean isExactlyOnce) {
    this.server = server;
    this.isExactlyOnce = isExactlyOnce;
  }

  void committed(Commit commit) {
    for (MemoryServer.Change change : commit.changes()) {
      everCommitted.put(change.event().number(), change.event());
      commits.put(change.event(), commit);
      undelivered.add(change.event());
    }
  }

  void shownLate(List<Event> events) {
    shownLate.addAll(events);
  }

  private Event eventOf(SourceRecord record) {
    Event event = everCommitted.get(Event.numberOf(record));
    require(event != null, "Event #%d was never committed", Event.numberOf(record));
    return event;
  }

  void discarded(Event event) {
    discarded.add(event);
    mayBeOvertaken.add(event);
    discardedDuringTask.put(event, tasks);
  }

  /** Returns the task's number. */
  int taskStarted() {
    return ++tasks;
  }

  /** A frozen task can later send what its successor has sent too. */
  void taskFroze() {
    hadZombie = true;
  }

  void sent(SourceRecord record, int task) {
    Event event = eventOf(record);
    streamed += Wire.isFromStream(record) ? 1 : 0;
    // Only a task that ran during a discard may still send the event.
    require(
        discardedDuringTask.getOrDefault(event, task) >= task, "The discarded %s is sent", event);
    require(
        !Objects.equals(senders.put(event, task), task)
            || mayBeSentAgain.contains(event)
            || hadZombie,
        "%s is sent again by the same task",
        event);
    Commit commit = commits.get(event);
    if (commit == null) {
      require(mayBeUndone.contains(event), "%s is sent although its commit was undone", event);
      return;
    }
    require(
        !server.invisible.contains(commit.startLsn()), "%s is sent before it is visible", event);
    require(commit.endLsn() <= server.flushedLsn(), "%s is sent before it is durable", event);
    require(
        mayOutrunStandby() || server.isOnStandby(commit.endLsn()),
        "%s is sent before the standby has it",
        event);
  }

  /** The stream's events do not wait for such a standby, unless their numbers are recorded. */
  private boolean mayOutrunStandby() {
    return server.standby == Standby.ASYNCHRONOUS && !isExactlyOnce;
  }

  /** Kafka has refused an event while later ones were in flight. */
  void refusedUnexpectedly(SourceRecord record) {
    mayBeOvertaken.add(eventOf(record));
  }

  /** Call it after the server has returned to an earlier state. */
  void setBack(Setback setback) {
    mayHaveGap |= setback == Setback.RESTORE || (setback == Setback.PROMOTION && !isExactlyOnce);
    discardedDuringTask.clear();
    mayBeSentAgain.addAll(everCommitted.values());
    if (setback == Setback.RESTORE || (setback == Setback.PROMOTION && mayOutrunStandby())) {
      mayBeUndone.addAll(everCommitted.values());
    }
    commits.values().removeIf(commit -> commit.endLsn() > server.flushedLsn());
    undelivered.retainAll(commits.keySet());
  }

  void gapReported() {
    require(mayHaveGap, "Nothing may have caused a gap");
    mayRepeat.addAll(everCommitted.values());
  }

  void delivered(SourceRecord record) {
    Event event = eventOf(record);
    if (!delivered.add(event)) {
      duplicates++;
      require(
          !isExactlyOnce || mayRepeat.contains(event),
          "%s arrived twice under exactly-once",
          event);
    } else if (undelivered.contains(event)) {
      undelivered.stream()
          .takeWhile(earlier -> !earlier.equals(event))
          .filter(earlier -> earlier.aggregate().equals(event.aggregate()))
          .forEach(earlier ->
              require(mayBeOvertaken.contains(earlier), "%s has overtaken %s", event, earlier));
      undelivered.remove(event);
    }
  }

  /** Holds after every step. */
  void checkNothingIsLost() {
    if (server.tables().equals(checkedTables)) {
      return;
    }
    checkedTables = server.tables();
    BitSet pending = new BitSet();
    checkedTables.pending.forEach(
        (key, row) -> pending.set(row.event().number(), !checkedTables.unsettled.contains(key)));
    for (Event event : undelivered) {
      if (!pending.get(event.number())) {
        require(discarded.contains(event), "The row of %s is settled too early", event);
      }
    }
  }

  /** What still has to arrive. */
  List<Event> outstanding() {
    return undelivered.stream().filter(event -> !discarded.contains(event)).toList();
  }

  void checkAcknowledgedTime(long micros) {
    requireDeliveredOrHeld(commit -> commit.micros() < micros, "%s is reported as acknowledged");
  }

  void checkSlotPosition(long lsn) {
    requireDeliveredOrHeld(commit -> commit.endLsn() <= lsn, "The slot has passed %s");
  }

  private void requireDeliveredOrHeld(Predicate<Commit> isPassed, String format) {
    for (Event event : outstanding()) {
      require(
          !isPassed.test(commits.get(event))
              || shownLate.contains(event)
              || server.tables().isHeld(event),
          format,
          event);
    }
  }

  boolean isDelivered(Event event) {
    return delivered.contains(event);
  }

  int deliveredEvents() {
    return delivered.size();
  }

  int duplicates() {
    return duplicates;
  }

  /** How many of the sent events had their content from the stream. */
  int streamedEvents() {
    return streamed;
  }

  @SuppressWarnings("AnnotateFormatMethod") // the annotation is not on the class path
  static void require(boolean condition, String format, Object... values) {
    if (!condition) {
      throw new AssertionError(format.formatted(values));
    }
  }
}
