package org.outboxconnect.operations.internal.spill;

import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.PgOutput;
import org.postgresql.replication.LogSequenceNumber;

/** Stores the changes of a slot that its connector needs, in one database transaction at a time. */
final class Chunk {

  private static final long BATCH_BYTES = 2 << 20;

  /** What a row takes besides its change, roughly. */
  private static final int ROW_BYTES = 400;

  /** A transaction of the slot. Its ID and commit time identify it, unlike where it ends. */
  private record Transaction(long id, long micros, long endLsn) {}

  private record Row(Changes.Change change, long lsn, Transaction transaction) {}

  private static final Transaction NONE = new Transaction(0, 0, 0);

  private final Connection store;
  private final String slot;
  private final Changes changes;
  private final List<Row> batch = new ArrayList<>();

  /** The slot repeats this one if a spill was interrupted before it had confirmed it. */
  private final Transaction spilledBefore;

  private Transaction lastSpilled;
  private Transaction current = NONE;
  private boolean hasStoredCurrent;
  private long batchBytes;
  private long bytes;
  private long events;

  /**
   * @param store not in autocommit
   */
  Chunk(Connection store, String slot, String publication) throws SQLException {
    this.store = store;
    this.slot = slot;
    this.changes = new Changes(store, slot, publication);
    this.spilledBefore =
        Queries.one(
            store,
            "SELECT transaction_id, micros, end_lsn FROM outbox_cdc_spill_state(?::text, false)",
            row -> new Transaction(row.getLong(1), row.getLong(2), row.getLong(3)),
            slot);
    this.lastSpilled = spilledBefore;
  }

  /** Takes the next message of pgoutput, protocol version 1. */
  void read(ByteBuffer message, long lsn) throws SQLException {
    PgOutput.Message parsed = PgOutput.parse(message);
    if (parsed instanceof PgOutput.Begin begin) {
      current = new Transaction(begin.transactionId(), begin.commitMicros(), 0);
      hasStoredCurrent = false;
    } else if (parsed instanceof PgOutput.Commit commit) {
      end(new Transaction(current.id, current.micros, commit.endLsn()));
      current = NONE;
    } else {
      Changes.Change change = changes.select(parsed, message);
      if (change != null) {
        add(new Row(change, lsn, current));
      }
    }
  }

  private void end(Transaction transaction) throws SQLException {
    if (transaction.equals(spilledBefore)) {
      store.rollback();
      batch.clear();
      batchBytes = 0;
      bytes = 0;
      events = 0;
    }
    lastSpilled = hasStoredCurrent ? transaction : lastSpilled;
  }

  private void add(Row row) throws SQLException {
    batch.add(row);
    hasStoredCurrent = true;
    events += row.change.isEvent() ? 1 : 0;
    batchBytes += row.change.message().length + ROW_BYTES;
    bytes += row.change.message().length + ROW_BYTES;
    if (batchBytes >= BATCH_BYTES) {
      flush();
    }
  }

  private void flush() throws SQLException {
    if (batch.isEmpty()) {
      return;
    }
    List<byte[]> relations = new ArrayList<>();
    int[] relationNumbers = new int[batch.size()];
    for (int i = 0; i < relationNumbers.length; i++) {
      byte[] relation = batch.get(i).change.relation();
      if (relation != null && !relations.contains(relation)) {
        relations.add(relation);
      }
      relationNumbers[i] = relations.indexOf(relation) + 1;
    }
    Queries.run(
        store,
        "SELECT outbox_cdc_spill(?::text, ?, ?::text[], ?, ?, ?, ?, ?, ?)",
        slot,
        batch.stream().mapToLong(row -> row.change.outbox()).toArray(),
        batch.stream().map(row -> row.change.id()).toArray(String[]::new),
        batch.stream().mapToLong(Row::lsn).toArray(),
        batch.stream().mapToLong(row -> row.transaction.id).toArray(),
        batch.stream().mapToLong(row -> row.transaction.micros).toArray(),
        relationNumbers,
        relations.toArray(byte[][]::new),
        batch.stream().map(row -> row.change.message()).toArray(byte[][]::new));
    batch.clear();
    batchBytes = 0;
  }

  boolean isInTransaction() {
    return current.id != 0;
  }

  long bytes() {
    return bytes;
  }

  /** Not before it is known whether its changes were spilled before. */
  boolean mayEndAt(long lsn) {
    return lsn >= spilledBefore.endLsn;
  }

  /** Commits what precedes an LSN, and returns the number of events. */
  long commit(long lsn, int senderPid) throws SQLException {
    flush();
    Queries.run(
        store,
        "SELECT outbox_cdc_spill_confirm(?::text, ?, ?::pg_lsn, ?, ?, ?)",
        slot,
        senderPid,
        LogSequenceNumber.valueOf(lsn).asString(),
        lastSpilled.endLsn,
        lastSpilled.id,
        lastSpilled.micros);
    store.commit();
    long committed = events;
    bytes = 0;
    events = 0;
    return committed;
  }
}
