package org.outboxconnect.simulation;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;

/** Knows what was committed and what Kafka has, and checks the guarantees against them. */
final class Ledger {

  final GapCheck gaps;

  private final MemoryServer server;
  private final boolean isExactlyOnce;
  private final Map<String, Event> everCommitted = new HashMap<>();
  private final Map<Event, MemoryServer.Commit> commits = new HashMap<>();

  /** In the order of their commits, each with the LSN at which that starts. */
  private final Map<Event, Long> undelivered = new LinkedHashMap<>();

  private final Set<Event> delivered = new HashSet<>();
  private final Set<Event> discarded = new HashSet<>();

  /** Were only in a slot that is gone. */
  private final Set<Event> lost = new HashSet<>();

  /** The known ordering exceptions apply to these. */
  private final Set<Event> mayBeOvertaken = new HashSet<>();

  /** Exactly-once does not hide the duplicates of these. */
  private final Set<Event> mayRepeat = new HashSet<>();

  /** The number of the latest task at each discard that no restore can have undone. */
  private final Map<String, Integer> discardedDuringTask = new HashMap<>();

  /** An older history of the server can have undone the settling of these. */
  private final Set<Event> mayBeSentAgain = new HashSet<>();

  private boolean hadZombie;
  private int tasks;
  private int duplicates;
  private Tables checkedTables;
  private MemoryServer.SlotState checkedSlot;

  Ledger(MemoryServer server, boolean isExactlyOnce) {
    this.server = server;
    this.gaps = new GapCheck(server);
    this.isExactlyOnce = isExactlyOnce;
  }

  void committed(MemoryServer.Commit commit) {
    for (MemoryServer.Change change : commit.changes()) {
      everCommitted.put(change.event().id(), change.event());
      commits.put(change.event(), commit);
      undelivered.put(change.event(), commit.startLsn());
    }
    noteMixedWrites(commit.changes().stream().map(MemoryServer.Change::event).toList());
    if (server.slot() == null && !server.heals) {
      noteLostEvents();
    }
  }

  /** A fallback row can overtake the events that its own transaction has left in the slot. */
  private void noteMixedWrites(List<Event> events) {
    Set<String> fallingBack = new HashSet<>();
    for (int i = events.size() - 1; i >= 0; i--) {
      Event event = events.get(i);
      if (server.tables().isFallbackRow(event.id())) {
        fallingBack.add(event.aggregate());
      } else if (fallingBack.contains(event.aggregate())) {
        mayBeOvertaken.add(event);
      }
    }
  }

  private Event eventOf(String id) {
    Event event = everCommitted.get(id);
    require(event != null, "Event %s was never committed", id);
    return event;
  }

  /**
   * @param wasHeldOnce false if a recovery has held the event a second time
   */
  void discarded(String id, boolean wasHeldOnce) {
    discarded.add(eventOf(id));
    mayBeOvertaken.add(eventOf(id));
    if (wasHeldOnce) {
      discardedDuringTask.put(id, tasks);
    }
  }

  void taskStarted() {
    tasks++;
  }

  /** Only the task that ran during a discard may still send the event, in an automatic retry. */
  void sent(String id) {
    require(
        discardedDuringTask.getOrDefault(id, tasks) == tasks,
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

  /** Call it after the slot was dropped, or the server was replaced with an older copy. */
  void historyChanged() {
    gaps.historyChanged();
    discardedDuringTask.clear();
    mayBeSentAgain.addAll(everCommitted.values());
    mayRepeat.addAll(everCommitted.values());
    undelivered.values().removeIf(commitLsn -> commitLsn >= server.flushedLsn());
    checkedTables = null; // an older history has fewer copies
    if (server.heals) {
      return;
    } else if (checkedSlot != null
        && (server.slot() == null || server.slot().confirmedLsn() > checkedSlot.confirmedLsn())) {
      noteUnfinishedRepeats(checkedSlot.confirmedLsn());
    }
    noteLostEvents();
  }

  /**
   * Only the previous slot could have repeated these aggregates' events, to order the held ones.
   */
  private void noteUnfinishedRepeats(long confirmedLsn) {
    List<String> aggregates =
        undelivered.keySet().stream()
            .filter(event -> undelivered.get(event) >= confirmedLsn)
            .map(Event::aggregate)
            .toList();
    undelivered.keySet().stream()
        .filter(event -> aggregates.contains(event.aggregate()))
        .forEach(mayBeOvertaken::add);
  }

  private void noteLostEvents() {
    Set<String> stored = server.tables().storedEvents();
    undelivered.forEach(
        (event, commitLsn) -> {
          if (isOlderThanSlot(commitLsn) && !stored.contains(event.id()) && !hasCopy(event)) {
            mayBeOvertaken.add(event);
            if (lost.add(event)) {
              gaps.lost(event, commits.get(event));
            }
          }
        });
  }

  private boolean isOlderThanSlot(long commitLsn) {
    return server.slot() == null || commitLsn < server.slot().createdLsn();
  }

  private boolean hasCopy(Event event) {
    return server.tables().copies.containsValue(event);
  }

  void offsetsDeleted() {
    mayRepeat.addAll(everCommitted.values());
  }

  void delivered(String id) {
    Event event = eventOf(id);
    if (!delivered.add(event)) {
      duplicates++;
      require(
          !isExactlyOnce || mayRepeat.contains(event) || server.readFromTable.contains(event),
          "%s arrived twice under exactly-once",
          event);
    } else if (undelivered.containsKey(event)) {
      require(
          !server.heals
              || server.standby != MemoryServer.Standby.AHEAD_OF_READER
              || !server.isStandbyBehind(undelivered.get(event) + 1),
          "%s has arrived before the standby has it",
          event);
      undelivered.keySet().stream()
          .takeWhile(earlier -> !earlier.equals(event))
          .filter(earlier -> earlier.aggregate().equals(event.aggregate()))
          .forEach(
              earlier ->
                  require(mayBeOvertaken.contains(earlier), "%s has overtaken %s", event, earlier));
      undelivered.remove(event);
    }
  }

  /** Holds after every step. */
  void checkNothingIsLost() {
    if (server.tables().equals(checkedTables) && Objects.equals(server.slot(), checkedSlot)) {
      return;
    }
    checkCopiesOutliveTheirNeed();
    checkedTables = server.tables();
    checkedSlot = server.slot();
    Set<String> stored = checkedTables.storedEvents();
    if (isExactlyOnce) {
      stored.forEach(id -> mayRepeat.add(eventOf(id)));
      if (!checkedTables.spilled.isEmpty()) { // the stored offset proves nothing beside a spill
        mayRepeat.addAll(everCommitted.values());
      }
    }
    undelivered.forEach(
        (event, commitLsn) -> {
          boolean isInSlot = server.slot() != null && commitLsn >= server.slot().confirmedLsn();
          boolean needsRow =
              Event.Mode.WITH_ROW.contains(event.mode()) && !discarded.contains(event);
          require(
              !needsRow || checkedTables.isPending(event),
              "The row of %s is settled too early",
              event);
          require(
              server.heals
                  || isInSlot
                  || stored.contains(event.id())
                  || (isOlderThanSlot(commitLsn) && hasCopy(event))
                  || discarded.contains(event)
                  || lost.contains(event),
              "%s is lost",
              event);
        });
  }

  /** A copy goes only when its event is delivered or stored, or else a lost slot would cost it. */
  private void checkCopiesOutliveTheirNeed() {
    if (checkedTables == null || checkedTables.copies.equals(server.tables().copies)) {
      return;
    }
    Set<String> stored = server.tables().storedEvents();
    for (Event event : checkedTables.copies.values()) {
      boolean isNeeded =
          undelivered.containsKey(event)
              && !stored.contains(event.id())
              && !discarded.contains(event);
      require(!isNeeded || hasCopy(event), "The copy of %s is gone", event);
      if (server.tables().isFallbackRow(event.id()) && undelivered.containsKey(event)) {
        noteRestored(undelivered.get(event), event.aggregate());
      }
    }
  }

  /** If a slot that was moved still has the transaction, its restored rows can come first. */
  private void noteRestored(long commitLsn, String aggregate) {
    if (!isOlderThanSlot(commitLsn) && commitLsn >= server.slot().confirmedLsn()) {
      undelivered.keySet().stream()
          .filter(
              event -> undelivered.get(event) == commitLsn && event.aggregate().equals(aggregate))
          .forEach(mayBeOvertaken::add);
    }
  }

  /** What still has to arrive. A retained row survives its slot. */
  List<Event> outstanding() {
    return undelivered.keySet().stream()
        .filter(event -> !discarded.contains(event))
        .filter(event -> !lost.contains(event) || event.mode() == Event.Mode.RETAINED)
        .toList();
  }

  /** When the oldest event committed that waits in the slot, and in no table. */
  OptionalLong oldestCommitOnlyInSlot() {
    Set<String> stored = server.tables().storedEvents();
    return undelivered.keySet().stream()
        .filter(event -> !isOlderThanSlot(undelivered.get(event)))
        .filter(event -> !stored.contains(event.id()) && !discarded.contains(event))
        .mapToLong(event -> commits.get(event).micros())
        .min();
  }

  void checkGaps() {
    gaps.check(event -> undelivered.containsKey(event) && !discarded.contains(event));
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
