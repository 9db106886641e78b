package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.connect.internal.cdc.store.RunStore;

/** The content of the tables. Each commit makes a copy, so that a server can return to any. */
final class Tables {
  static final Comparator<RowKey> ORDER =
      Comparator.comparingLong(RowKey::outbox)
          .thenComparingLong(RowKey::position)
          .thenComparing(RowKey::id);

  /**
   * A pending row of an outbox.
   *
   * @param payload differs from the event's after a correction
   * @param commitLsn where the commit of its insert starts
   */
  record OutboxRow(Event event, Event.Payload payload, long firstPosition, long commitLsn) {}

  /** A row of {@code outbox_held}. */
  record HeldRow(
      long aggregate, String topic, HeldStore.HoldReason reason, int attempts, Refusal refusal) {
    boolean isParked() {
      return reason.state() == HeldState.PARKED;
    }

    boolean hasFailed() {
      return isParked() && refusal != Refusal.NONE;
    }
  }

  /** The columns {@code is_refused} and {@code holds_topic}. */
  enum Refusal {
    NONE,
    OF_EVENT,
    HOLDS_TOPIC
  }

  /** A row of {@code outbox_run_rows}. */
  record RunRows(UUID run, RunStore.Rows rows) {
    long firstNumber() {
      return rows.lastNumber() - rows.keys().size() + 1;
    }
  }

  final NavigableMap<RowKey, OutboxRow> pending = new TreeMap<>(ORDER);
  final NavigableMap<RowKey, HeldRow> held = new TreeMap<>(ORDER);
  final Set<RowKey> unsettled = new LinkedHashSet<>();
  final Map<UUID, Long> lastNumbers = new HashMap<>();
  final List<RunRows> runRows = new ArrayList<>();
  UUID latestRun;
  long operatorChanges;

  Tables copy() {
    Tables copy = new Tables();
    copy.pending.putAll(pending);
    copy.held.putAll(held);
    copy.unsettled.addAll(unsettled);
    copy.lastNumbers.putAll(lastNumbers);
    copy.runRows.addAll(runRows);
    copy.latestRun = latestRun;
    copy.operatorChanges = operatorChanges;
    return copy;
  }

  boolean isWaiting(RowKey key) {
    return !held.containsKey(key) && !unsettled.contains(key);
  }

  boolean isHeld(Event event) {
    return held.keySet().stream()
        .map(pending::get)
        .anyMatch(row -> row != null && row.event.equals(event));
  }

  /** The recorded rows of an earlier run stay for a day. */
  boolean areDrained() {
    return pending.isEmpty()
        && held.isEmpty()
        && unsettled.isEmpty()
        && runRows.stream().noneMatch(recorded -> recorded.run.equals(latestRun));
  }
}
