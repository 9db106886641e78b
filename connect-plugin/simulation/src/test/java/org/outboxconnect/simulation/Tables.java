package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;

/** The content of the tables. Each commit makes a copy, so that a server can return to any. */
final class Tables {

  /**
   * An unpublished row of the outbox.
   *
   * @param position differs from the event's number if the row has moved
   * @param commitLsn where the commit of its insert starts
   */
  record OutboxRow(Event event, long position, long commitLsn) {}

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

    boolean isFromTable() {
      return lsn == 0;
    }

    /** The ID by which the simulation knows the event. */
    String eventId() {
      return Event.idOf(rowPosition);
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

  /** A row of {@code outbox_baselines}. */
  record StoredBaseline(long position, long publicationVersion, long confirmedLsn) {}

  /** The pending rows, by their IDs. */
  final Map<String, OutboxRow> outbox = new LinkedHashMap<>();

  /** The positions of the retained rows that are marked as published. */
  final BitSet marked = new BitSet();

  /** The rows of {@code outbox_unsettled}, each with the transaction that was not visible, or 0. */
  final Map<RowKey, Long> unsettled = new LinkedHashMap<>();

  /** The rows of {@code outbox_removed}. */
  final List<OutboxRow> removed = new ArrayList<>();

  /** Null while it is infinite. */
  StoredBaseline baseline;

  long publicationVersion;
  boolean isPublished = true;

  /** Whether a broken publication still publishes some columns of the outbox. */
  boolean hasPartialColumns;

  /** Whether an operator has given up the slot. */
  boolean isDropped;

  final NavigableMap<Long, HeldRow> held = new TreeMap<>();
  final Set<HeldStore.Discard> discards = new HashSet<>();

  /** How each held event from the table would be remembered: with the WAL's end at its storing. */
  final Map<String, HeldStore.Discard> heldFromTable = new LinkedHashMap<>();

  boolean hasGap;

  /** The server's timeline when a connector last registered for this slot, or 0. */
  int registeredTimeline;

  String heldSession;
  long lastHeld;
  long operatorChanges;

  /** The aggregates that have got an event behind another one since the last sorting. */
  final Set<Long> unsorted = new HashSet<>();

  Tables copy() {
    Tables copy = new Tables();
    copy.outbox.putAll(outbox);
    copy.marked.or(marked);
    copy.unsettled.putAll(unsettled);
    copy.removed.addAll(removed);
    copy.baseline = baseline;
    copy.publicationVersion = publicationVersion;
    copy.isPublished = isPublished;
    copy.held.putAll(held);
    copy.discards.addAll(discards);
    copy.heldFromTable.putAll(heldFromTable);
    copy.hasPartialColumns = hasPartialColumns;
    copy.isDropped = isDropped;
    copy.hasGap = hasGap;
    copy.registeredTimeline = registeredTimeline;
    copy.heldSession = heldSession;
    copy.unsorted.addAll(unsorted);
    copy.lastHeld = lastHeld;
    copy.operatorChanges = operatorChanges;
    return copy;
  }

  boolean isHeld(String id) {
    return held.values().stream().anyMatch(row -> row.eventId().equals(id));
  }

  /** The current position of the pending row that a held event has. */
  long positionOf(HeldRow held) {
    OutboxRow row = outbox.get(held.id());
    return row != null && row.event.number() == held.rowPosition ? row.position : held.rowPosition;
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

  boolean areDrained() {
    return outbox.isEmpty() && held.isEmpty() && unsettled.isEmpty();
  }
}
