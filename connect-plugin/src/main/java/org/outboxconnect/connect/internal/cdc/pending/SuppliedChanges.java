package org.outboxconnect.connect.internal.cdc.pending;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;

/** Finds the slot's changes whose events the tables have supplied, up to the baselines. */
final class SuppliedChanges {

  private final Map<String, Baseline> baselineOf = new LinkedHashMap<>();
  private final CdcStore store;
  private final UnsettledRows unsettled;

  SuppliedChanges(List<Baseline> baselines, CdcStore store, UnsettledRows unsettled) {
    this.store = store;
    this.unsettled = unsettled;
    baselines.forEach(baseline -> baselineOf.put(baseline.outbox().plainName(), baseline));
  }

  void removeFrom(List<SourceRecord> changes) throws SQLException {
    Set<RowKey> supplied = new HashSet<>();
    for (Baseline baseline : baselineOf.values()) {
      supplied.addAll(suppliedByTable(baseline, changes));
    }
    if (!supplied.isEmpty()) {
      changes.removeIf(change -> supplied.contains(CdcEvent.rowKeyOf(change)));
    }
  }

  /**
   * Returns those events before the stored offset that Kafka has. The offset proves nothing about a
   * row that the table supplies. Its event can have been held, and a restore can have undone that.
   */
  List<CdcEvent> provenByOffset(List<CdcEvent> events) throws SQLException {
    if (events.isEmpty()) {
      return events;
    }
    Set<RowKey> unproven = new HashSet<>();
    for (Baseline baseline : baselineOf.values()) {
      statesUpTo(baseline, events)
          .forEach((key, state) -> {
            if (state != PendingStore.RowState.IN_SLOT) {
              unproven.add(key);
            }
          });
    }
    return events.stream().filter(event -> !unproven.contains(event.rowKey())).toList();
  }

  /**
   * Returns the rows up to a baseline whose changes need not be sent. A row that is gone counts
   * only if it was transient, because any other event may exist only in the WAL.
   */
  private List<RowKey> suppliedByTable(Baseline baseline, List<SourceRecord> changes)
      throws SQLException {
    String name = baseline.outbox().plainName();
    List<CdcEvent> events = eventsOf(name, changes).stream().filter(this::isUpToBaseline).toList();
    if (events.isEmpty()) {
      return List.of();
    }
    // A row is settled before the task forgets it, so the task's own list has to be read first.
    Set<RowKey> sent = unsettled.keys(name);
    Map<RowKey, PendingStore.RowState> states = statesUpTo(baseline, events);
    return keysOf(
        events.stream()
            .filter(event ->
                switch (requireNonNull(states.get(event.rowKey()))) {
                  case DONE -> true;
                  case HELD_FROM_SLOT, REMOVED -> false;
                  case GONE -> event.isTransient();
                  case IN_TABLE, IN_SLOT -> sent.contains(event.rowKey());
                })
            .toList());
  }

  /** Looks up the rows of those changes whose first positions do not exceed a baseline. */
  private Map<RowKey, PendingStore.RowState> statesUpTo(
      Baseline baseline, List<? extends SourceRecord> changes) throws SQLException {
    List<CdcEvent> events =
        eventsOf(baseline.outbox().plainName(), changes).stream()
            .filter(this::isUpToBaseline)
            .toList();
    Map<RowKey, PendingStore.RowState> stateOf = new HashMap<>();
    if (!events.isEmpty()) {
      List<PendingStore.RowState> states =
          store.pendingRows().states(baseline.outbox(), keysOf(events));
      for (int i = 0; i < events.size(); i++) {
        stateOf.put(requireNonNull(events.get(i).rowKey()), states.get(i));
      }
    }
    return stateOf;
  }

  boolean isUpToBaseline(SourceRecord record) {
    RowKey key = CdcEvent.rowKeyOf(record);
    Baseline baseline = key == null ? null : baselineOf.get(key.outbox());
    return key != null && baseline != null && key.position() <= baseline.position();
  }

  /** The events of an outbox whose rows have a key. */
  static List<CdcEvent> eventsOf(String outbox, List<? extends SourceRecord> records) {
    List<CdcEvent> events = new ArrayList<>(records.size());
    for (SourceRecord record : records) {
      if (record instanceof CdcEvent event
          && event.rowKey() != null
          && event.outbox().equals(outbox)) {
        events.add(event);
      }
    }
    return events;
  }

  static List<RowKey> keysOf(List<CdcEvent> events) {
    return events.stream().map(event -> requireNonNull(event.rowKey())).toList();
  }
}
