package org.outboxconnect.simulation;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Knows what was committed and what Kafka has, and checks the guarantees against them. */
final class Ledger {

  private final MemoryServer server;
  private final boolean isExactlyOnce;
  private final Map<String, Event> everCommitted = new HashMap<>();
  private final Map<Event, MemoryServer.Commit> commits = new HashMap<>();

  /** In the order of their commits, each with the LSN at which that starts. */
  private final Map<Event, Long> undelivered = new LinkedHashMap<>();

  private final Set<Event> delivered = new HashSet<>();
  private final Set<Event> discarded = new HashSet<>();

  /** The known ordering exceptions apply to these. */
  private final Set<Event> mayBeOvertaken = new HashSet<>();

  /** Exactly-once does not hide the duplicates of these. */
  private final Set<Event> mayRepeat = new HashSet<>();

  /** The number of the latest task at each discard that no restore can have undone. */
  private final Map<String, Integer> discardedDuringTask = new HashMap<>();

  /** An older history of the server can have undone the settling of these. */
  private final Set<Event> mayBeSentAgain = new HashSet<>();

  /** No query saw these for some time after their commits. */
  private final Set<Event> shownLate = new HashSet<>();

  /** The events without a row that Kafka lacks, each with the LSN at which its commit starts. */
  private final Map<Event, Long> onlyInWal = new LinkedHashMap<>();

  private boolean hadZombie;
  private boolean hasHistoryChanged;
  private int tasks;
  private int duplicates;
  private Tables checkedTables;

  Ledger(MemoryServer server, boolean isExactlyOnce) {
    this.server = server;
    this.isExactlyOnce = isExactlyOnce;
  }

  void committed(MemoryServer.Commit commit) {
    for (MemoryServer.Change change : commit.changes()) {
      everCommitted.put(change.event().id(), change.event());
      commits.put(change.event(), commit);
      undelivered.put(change.event(), commit.startLsn());
    }
  }

  void committedOnlyToWal(MemoryServer.Commit commit) {
    Event event = commit.changes().getFirst().event();
    everCommitted.put(event.id(), event);
    onlyInWal.put(event, commit.startLsn());
  }

  /** Whether an event without a row still has to arrive. A fault of the slot can lose it. */
  boolean awaitsSlot() {
    return !server.hadStreamFault && !discarded.containsAll(onlyInWal.keySet());
  }

  void shownLate(List<Event> events) {
    shownLate.addAll(events);
  }

  private Event eventOf(String id) {
    Event event = everCommitted.get(id);
    require(event != null, "Event %s was never committed", id);
    return event;
  }

  /**
   * @param wasHeldOnce false if the table and the slot have each supplied a held event
   */
  void discarded(String id, boolean wasHeldOnce) {
    discarded.add(eventOf(id));
    mayBeOvertaken.add(eventOf(id));
    if (wasHeldOnce) {
      discardedDuringTask.put(id, tasks);
    }
  }

  /** Returns the task's number. */
  int taskStarted() {
    return ++tasks;
  }

  /** Only a task that ran during a discard may still send the event, in an automatic retry. */
  void sent(String id, int task) {
    require(
        discardedDuringTask.getOrDefault(id, task) >= task,
        "The discarded event #%d is sent",
        Event.numberOf(id));
    Event event = eventOf(id);
    boolean isSettled = server.readFromTable.contains(event) && !server.tables().isPending(event);
    require(
        !isSettled || discarded.contains(event) || mayBeSentAgain.contains(event) || hadZombie,
        "%s is sent again after the table has supplied it",
        event);
  }

  /** A frozen task can later send what its successor has sent too. */
  void taskFroze() {
    hadZombie = true;
  }

  /** Kafka has refused an event while later ones were in flight. */
  void refusedUnexpectedly(String id) {
    mayBeOvertaken.add(eventOf(id));
  }

  /** Call it after the server was replaced with an older copy. */
  void historyChanged() {
    hasHistoryChanged = true;
    discardedDuringTask.clear();
    mayBeSentAgain.addAll(everCommitted.values());
    mayRepeat.addAll(everCommitted.values());
    undelivered.values().removeIf(commitLsn -> commitLsn >= server.flushedLsn());
  }

  void offsetsDeleted() {
    mayRepeat.addAll(everCommitted.values());
  }

  void delivered(String id) {
    Event event = eventOf(id);
    onlyInWal.remove(event);
    if (!delivered.add(event)) {
      duplicates++;
      require(
          !isExactlyOnce || mayRepeat.contains(event) || server.readFromTable.contains(event),
          "%s arrived twice under exactly-once",
          event);
    } else if (undelivered.containsKey(event)) {
      require(
          server.standby != MemoryServer.Standby.AHEAD_OF_READER
              || !server.isStandbyBehind(undelivered.get(event) + 1),
          "%s has arrived before the standby has it",
          event);
      undelivered.keySet().stream()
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
    if (isExactlyOnce) {
      checkedTables.held.values().forEach(row -> mayRepeat.add(eventOf(row.eventId())));
    }
    if (awaitsSlot()) {
      onlyInWal.forEach((event, lsn) ->
          require(
              lsn >= server.slot().confirmedLsn()
                  || checkedTables.isHeld(event.id())
                  || discarded.contains(event),
              "The slot has skipped %s, which has no row",
              event));
    }
    for (Event event : outstanding()) {
      require(checkedTables.isPending(event), "The row of %s is settled too early", event);
    }
  }

  /** What still has to arrive. */
  List<Event> outstanding() {
    return undelivered.keySet().stream().filter(event -> !discarded.contains(event)).toList();
  }

  /** Each event that was committed before a heartbeat's acknowledged time is delivered or held. */
  void checkAcknowledgedTime(long micros) {
    for (Event event : server.hasMissedRows ? List.<Event>of() : outstanding()) {
      require(
          commits.get(event).micros() >= micros
              || shownLate.contains(event)
              || server.tables().isHeld(event.id()),
          "%s is reported as acknowledged",
          event);
    }
  }

  /** Only a restore or a promotion may cause a possible gap. */
  void checkGaps() {
    require(
        hasHistoryChanged || server.gapReasons.isEmpty(),
        "Nothing has caused the gaps %s",
        server.gapReasons);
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

  @SuppressWarnings("AnnotateFormatMethod") // the annotation is not on the class path
  static void require(boolean condition, String format, Object... values) {
    if (!condition) {
      throw new AssertionError(format.formatted(values));
    }
  }
}
