package org.outboxconnect.connect.internal.cdc.hold;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.pending.Reader;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;

/**
 * Divides a page of one outbox into the records that can be sent and the events that have to wait,
 * and lists the latter in {@code outbox_held}.
 *
 * <p>An event can be listed while an earlier one of its aggregate is in flight. After a crash, that
 * one is listed too, and its position puts it first.
 */
final class Sorter {

  private final HeldTables tables;
  private final Reader reader;
  private final Parking parking;

  Sorter(HeldTables tables, Reader reader, Parking parking) {
    this.tables = tables;
    this.reader = reader;
    this.parking = parking;
  }

  /**
   * Lists the events that have to wait, and returns the other records.
   *
   * @param catchUps what {@link Reader#catchUps} was before the records were read
   */
  List<SourceRecord> sort(List<SourceRecord> records, long catchUps) throws SQLException {
    List<CdcEvent> events =
        records.stream().map(CdcEvent::insertOf).filter(Objects::nonNull).toList();
    Set<Long> heldAggregates = tables.heldAmong(events);
    if (events.isEmpty()) {
      return records;
    }
    Release release = tables.releaseOf(events.get(0));
    if (release == null) {
      // The rows of an outbox that the slot has just lost stay pending for their next relay.
      return new ArrayList<>(records.stream().filter(ChangeEvents::isHeartbeat).toList());
    }
    boolean isPassAhead =
        catchUps != reader.catchUps() || !reader.hasCaughtUp(events.get(0).rowKey().outbox());
    List<HeldStore.NewRow> rows = new ArrayList<>();
    List<SourceRecord> sendable = new ArrayList<>(records.size());
    for (SourceRecord record : records) {
      CdcEvent event = CdcEvent.insertOf(record);
      if (event != null
          && decide(event, heldAggregates, isPassAhead) instanceof Decision.Hold hold) {
        HeldStore.NewRow row = rowOf(event, hold);
        heldAggregates.add(row.aggregate());
        rows.add(row);
        parking.report(row.key().id(), row.topic(), hold);
        // outboxctl takes an error that names its test event to mean that the event was skipped.
        if (!event.isTest()) {
          parking.reportCause(row.key().id(), row.topic(), hold);
        }
      } else {
        sendable.add(record);
      }
    }
    if (!rows.isEmpty()) {
      release.list(rows);
      parking.counters.held().add(rows.size());
    }
    return sendable;
  }

  /**
   * @param isPassAhead whether a pass over the held events is sure to follow
   */
  private Decision decide(CdcEvent event, Set<Long> heldAggregates, boolean isPassAhead) {
    if (!heldAggregates.isEmpty() && heldAggregates.contains(Triage.aggregateHash(event))) {
      return Decision.QUEUE;
    } else if (isPassAhead && parking.delivery.isPremature(event)) {
      return Decision.QUEUE;
    }
    return parking.triage.decide(event);
  }

  /** Lists and parks an event that has caused the task to fail. */
  void park(CdcEvent event, Culprit culprit) throws SQLException {
    Release release = tables.releaseOf(event);
    if (release != null) {
      release.list(List.of(rowOf(event, Decision.QUEUE)));
      culprit.recordIn(release.table.store, event.rowKey(), event.destination());
    }
  }

  private static HeldStore.NewRow rowOf(CdcEvent event, Decision.Hold hold) {
    return new HeldStore.NewRow(
        event.rowKey(), Triage.aggregateHash(event), event.destination(), hold.reason());
  }
}
