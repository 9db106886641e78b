package org.outboxconnect.connect.internal.cdc.pending;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.change.RunOffset;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.RunStore;

/**
 * The numbers in one task's offsets. If the producer has transactions, each event gets a number,
 * and its row is recorded before it is sent. The stored offset then says exactly which rows Kafka
 * has, whether they came from the stream, the table or the held events. Otherwise only heartbeats
 * get numbers, which reveal a restore. Only the task's thread uses this class.
 */
public final class Run {

  private UUID id = UUID.randomUUID();
  private long lastGiven;
  private boolean hasUnsentRows;
  private Optional<RunOffset.Numbered> lastSent = Optional.empty();
  private Position passed = Position.NONE;
  private Position reached = Position.NONE;

  /** The last number that was queued for sending, unless there is none. */
  public Optional<RunOffset.Numbered> lastSent() {
    return lastSent;
  }

  /**
   * Forgets the numbers, because another task has become the reader. That task reports a restore,
   * and lets the record of this run expire.
   */
  public void yielded() {
    if (lastGiven > 0) {
      beginAnew();
    }
    lastSent = Optional.empty();
  }

  private void beginAnew() {
    id = UUID.randomUUID();
    lastGiven = 0;
  }

  /** Notes the position of a round, which the next heartbeat and all later records get. */
  public void completed(Position round) {
    reached = round;
  }

  /**
   * Fills the offsets of records that a transactional producer will send, and records their rows.
   *
   * @return an LSN after that record
   */
  public long numberEach(List<SourceRecord> records, boolean areHeld, RunStore store)
      throws SQLException {
    List<RunStore.Rows> rows = new ArrayList<>();
    List<RowKey> keys = new ArrayList<>();
    if (hasUnsentRows) {
      // A session has failed before it sent what it had recorded. That record can remain, or return
      // with a restore, so no later offset may cover its numbers.
      beginAnew();
    }
    hasUnsentRows = true;
    for (SourceRecord record : records) {
      RowKey key = CdcEvent.rowKeyOf(record);
      if (!keys.isEmpty() && (key == null || key.outbox() != keys.get(0).outbox())) {
        rows.add(new RunStore.Rows(lastGiven, areHeld, keys));
        keys = new ArrayList<>();
      }
      if (key == null) {
        passed = reached;
      } else {
        keys.add(key);
      }
      RunOffset.fill(record, id, ++lastGiven, passed);
    }
    if (!keys.isEmpty()) {
      rows.add(new RunStore.Rows(lastGiven, areHeld, keys));
    }
    return store.record(new RunOffset.Numbered(id, lastGiven), rows);
  }

  /** Fills the offsets of records that a producer without transactions will send. */
  public void numberHeartbeats(List<SourceRecord> records, CdcStore store) throws SQLException {
    for (SourceRecord record : records) {
      if (ChangeEvents.isHeartbeat(record)) {
        passed = reached;
        if (store.runUnlessLocked(
            () -> store.runs().note(new RunOffset.Numbered(id, lastGiven + 1)))) {
          lastGiven++;
        }
      }
      RunOffset.fill(record, id, lastGiven, passed);
    }
  }

  /** Notes that the records which were numbered last have been queued. */
  public void sent() {
    hasUnsentRows = false;
    if (lastGiven > 0) {
      lastSent = Optional.of(new RunOffset.Numbered(id, lastGiven));
    }
  }
}
