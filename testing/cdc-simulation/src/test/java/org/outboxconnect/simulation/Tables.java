package org.outboxconnect.simulation;

import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.outboxconnect.connect.internal.cdc.change.Flag;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.connect.internal.cdc.store.SpillStore;

/** The content of the tables. Each commit makes a copy, so that a server can return to any. */
final class Tables {

  static final long UNKNOWN = -1;

  /** The time that stands for {@code -infinity}. */
  static final long LONG_AGO = 1;

  /**
   * An unpublished row of the outbox.
   *
   * @param flag null unless it is a fallback row
   * @param commitLsn where the commit of its insert starts
   */
  record OutboxRow(Event event, Flag flag, long commitLsn) {}

  /** A parked or held row of {@code outbox_held}. */
  record HeldRow(
      String id,
      long lsn,
      Long rowPosition,
      long aggregate,
      String topic,
      HeldState state,
      Refusal refusal,
      Failure failure,
      HeldStore.Columns columns) {

    HeldRow repeatedAs(HeldStore.NewRow row) {
      return new HeldRow(
          id, row.lsn(), row.rowPosition(), aggregate, topic, state, refusal, failure, columns);
    }

    HeldRow in(HeldState newState) {
      boolean isRetried = refusal != Refusal.NONE && newState != HeldState.PARKED;
      Refusal newRefusal = isRetried ? Refusal.RETRIED : Refusal.NONE;
      return new HeldRow(
          id, lsn, rowPosition, aggregate, topic, newState, newRefusal, Failure.NONE, columns);
    }

    HeldRow failedWith(String reason, Refusal newRefusal) {
      Failure next = new Failure(reason, failure.attempts + 1);
      return new HeldRow(
          id, lsn, rowPosition, aggregate, topic, HeldState.PARKED, newRefusal, next, columns);
    }

    HeldRow withColumns(HeldStore.Columns corrected) {
      return new HeldRow(
          id, lsn, rowPosition, aggregate, topic, state, refusal, failure, corrected);
    }

    boolean isFallbackRow() {
      return isFromTable() && rowPosition == null;
    }

    boolean isFromTable() {
      return lsn == 0;
    }

    /** The ID by which the simulation knows the event. */
    String eventId() {
      return rowPosition == null ? id : Event.idOf(rowPosition);
    }
  }

  /** Why a held event has failed a task, and how often. */
  record Failure(String reason, int attempts) {
    static final Failure NONE = new Failure("", 0);
  }

  enum Refusal {
    NONE,
    OF_EVENT,
    HOLDS_TOPIC,
    /** The event was parked after a refusal, and an operator has released it. */
    RETRIED;

    boolean isCurrent() {
      return this == OF_EVENT || this == HOLDS_TOPIC;
    }
  }

  /**
   * A spilled row of {@code outbox_held}.
   *
   * @param event null for a heartbeat
   */
  record SpilledRow(SpillStore.Row row, Event event) {}

  /** A row of {@code outbox_heartbeat}. Its acknowledged time is 0 if it has none. */
  record Heartbeat(long lsn, long micros, long acknowledgedMicros) {}

  /** A row of {@code outbox_baselines}. */
  record StoredBaseline(long position, long publicationVersion, long confirmedLsn) {}

  /** The pending rows, by their IDs. */
  final Map<String, OutboxRow> outbox = new LinkedHashMap<>();

  /** The positions of the retained rows that are marked as published. */
  final BitSet marked = new BitSet();

  /** The rows of {@code outbox_unsettled}, each with the transaction that was not visible, or 0. */
  final Map<RowKey, Long> unsettled = new LinkedHashMap<>();

  /** Null while it is infinite. */
  StoredBaseline baseline;

  long publicationVersion;
  boolean isPublished = true;

  final NavigableMap<Long, HeldRow> held = new TreeMap<>();
  final Set<HeldStore.Discard> discards = new HashSet<>();

  /**
   * How each held fallback row would be remembered, by ID: with the WAL's end when it was stored.
   */
  final Map<String, HeldStore.Discard> heldFallbackRows = new LinkedHashMap<>();

  final NavigableMap<Long, SpilledRow> spilled = new TreeMap<>();

  /** The safety copies, by LSN. */
  final NavigableMap<Long, Event> copies = new TreeMap<>();

  /** The slot has skipped nothing since this LSN. */
  long readFromLsn;

  CopyAfter copyAfter = CopyAfter.DEFAULT;

  /** When the rule for copying last changed. */
  long enabledMicros;

  /** The transactions that were open then, until a heartbeat finds that all have ended. */
  List<MemoryServer.Transaction> openAtNewRule = List.of();

  /** The latest that a heartbeat has reported, or 0. */
  long acknowledgedMicros;

  /** The server's timeline at the last heartbeat; 0 before the first one. */
  int heartbeatTimeline;

  List<Heartbeat> heartbeats = List.of();

  /** Null if there is none. */
  Gap gap;

  /** Whether {@code outbox_slots} has the slot. */
  boolean isSlotKnown = true;

  /** The server's timeline when a connector last registered for this slot, or 0. */
  int registeredTimeline;

  /** The highest confirmation that the connector or a spill has announced; 0 if unknown. */
  long announcedLsn;

  String heldSession;
  long lastHeld;
  long lastHeldBeforeSession;
  long operatorChanges;

  boolean hasSpillReader;
  String spillSession;
  long lastSpilled = -1_000_000;
  long staleOffsetMicros = -1;
  Position lastSpilledTransaction = Position.endOf(0, 0, 0);

  Tables copy() {
    Tables copy = new Tables();
    copy.outbox.putAll(outbox);
    copy.marked.or(marked);
    copy.unsettled.putAll(unsettled);
    copy.baseline = baseline;
    copy.publicationVersion = publicationVersion;
    copy.isPublished = isPublished;
    copy.held.putAll(held);
    copy.discards.addAll(discards);
    copy.heldFallbackRows.putAll(heldFallbackRows);
    copy.spilled.putAll(spilled);
    copy.copies.putAll(copies);
    copy.readFromLsn = readFromLsn;
    copy.acknowledgedMicros = acknowledgedMicros;
    copy.copyAfter = copyAfter;
    copy.enabledMicros = enabledMicros;
    copy.openAtNewRule = openAtNewRule;
    copy.heartbeatTimeline = heartbeatTimeline;
    copy.heartbeats = heartbeats;
    copy.gap = gap;
    copy.isSlotKnown = isSlotKnown;
    copy.registeredTimeline = registeredTimeline;
    copy.announcedLsn = announcedLsn;
    copy.heldSession = heldSession;
    copy.lastHeld = lastHeld;
    copy.lastHeldBeforeSession = lastHeldBeforeSession;
    copy.operatorChanges = operatorChanges;
    copy.hasSpillReader = hasSpillReader;
    copy.spillSession = spillSession;
    copy.lastSpilled = lastSpilled;
    copy.staleOffsetMicros = staleOffsetMicros;
    copy.lastSpilledTransaction = lastSpilledTransaction;
    return copy;
  }

  /** As {@code outbox_copying_starts}, for a connector that reports within 30 seconds. */
  long copyingStarts(CopyAfter setting) {
    return (acknowledgedMicros == 0 ? enabledMicros : acknowledgedMicros) + setting.micros;
  }

  /** As {@code outbox_has_future_times}. */
  boolean haveTimesAfter(long nowMicros) {
    return Math.max(enabledMicros, acknowledgedMicros) > nowMicros;
  }

  /** As {@code outbox_forget_future_times}. */
  void forgetTimesAfter(long nowMicros) {
    if (haveTimesAfter(nowMicros)
        || heartbeats.stream().anyMatch(beat -> beat.micros > nowMicros)) {
      heartbeats = heartbeats.stream().filter(beat -> beat.micros <= nowMicros).toList();
      enabledMicros = nowMicros;
      acknowledgedMicros = LONG_AGO;
    }
  }

  List<Flag> flags() {
    return outbox.values().stream()
        .map(OutboxRow::flag)
        .filter(Objects::nonNull)
        .sorted(Comparator.comparingLong(Flag::lsn).thenComparingLong(Flag::position))
        .toList();
  }

  boolean isHeld(String id) {
    return held.values().stream().anyMatch(row -> row.eventId().equals(id));
  }

  boolean isPending(Event event) {
    OutboxRow row = outbox.get(event.rowId());
    return row != null && row.event.equals(event);
  }

  /** Deletes or marks the pending row with this ID, if it has this position or that is null. */
  void settle(String id, Long position) {
    OutboxRow row = outbox.get(id);
    if (row != null && (position == null || position == row.event.number())) {
      outbox.remove(id);
      if (row.event.mode() == Event.Mode.RETAINED && row.event.number() > 0) {
        marked.set(row.event.number());
      }
    }
  }

  boolean isHeldOrSpilled(Event event) {
    return isHeld(event.id()) || spilled.values().stream().anyMatch(row -> event.equals(row.event));
  }

  /** The IDs of the held and spilled events, and of the fallback rows. */
  Set<String> storedEvents() {
    Set<String> ids = new HashSet<>();
    held.values().forEach(row -> ids.add(row.eventId()));
    spilled.values().stream()
        .filter(row -> row.event != null)
        .forEach(row -> ids.add(row.event.id()));
    outbox.values().stream()
        .filter(row -> row.flag != null)
        .forEach(row -> ids.add(row.event.id()));
    return ids;
  }

  boolean isFallbackRow(String id) {
    return outbox.containsKey(id) && outbox.get(id).flag != null;
  }

  boolean areDrained() {
    return held.isEmpty() && spilled.isEmpty() && copies.isEmpty() && flags().isEmpty();
  }
}
