package org.outboxconnect.operations.internal.spill;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.operations.internal.cli.Progress;
import org.outboxconnect.operations.internal.spill.Transactions.Identity;
import org.outboxconnect.postgresql.internal.replication.PgOutput;

/**
 * Makes one pass over a slot, which means that it reads the slot once and moves its events to the
 * table {@code outbox_held}. The events are stored in chunks, each of which consists of whole
 * transactions. The slot advances past a chunk only after the chunk is committed and has reached
 * the standbys.
 */
final class Transfer {

  /**
   * The size of a chunk. A chunk ends when storing its events would write this many bytes of WAL. A
   * chunk with few events ends instead when the pass has read sixteen times this many bytes of the
   * slot's WAL since the chunk began.
   */
  static final long CHUNK_BYTES = 16 << 20;

  private final Connection store;
  private final StalledSlot slot;
  private final SlotReader reader;
  private final Replication replication;
  private final Tally tally;

  /**
   * The last transaction that an earlier pass has stored. If that pass was interrupted before it
   * had advanced the slot, the slot sends this transaction again, together with the earlier
   * transactions of the same chunk.
   */
  private final Identity spilledBefore;

  private Identity lastSpilled;

  /**
   * Prepares one pass, and reads which transaction an earlier pass has stored last.
   *
   * @param store the connection that stores the events. It has {@code synchronous_commit=local}, so
   *     that a commit never holds its locks while it waits for a standby
   */
  Transfer(
      Connection store, StalledSlot slot, SlotReader reader, Replication replication, Tally tally)
      throws SQLException {
    this.store = store;
    this.slot = slot;
    this.reader = reader;
    this.replication = replication;
    this.tally = tally;
    this.spilledBefore =
        Queries.one(
            store,
            "SELECT transaction_id, micros, end_lsn FROM outbox_cdc_spill_state(?::text, false)",
            row -> new Identity(row.getLong(1), row.getLong(2), row.getLong(3)),
            slot.name);
    this.lastSpilled = spilledBefore;
  }

  /**
   * Moves the events that were committed before the LSN {@code end}, or as many of them as the
   * budget allows.
   *
   * @param budget a limit, in bytes, on the new WAL that PostgreSQL writes when this method stores
   *     the events
   * @return 0 if all events were moved. If the budget was too small, the result is the budget that
   *     the next chunk or transaction would need
   */
  long run(long end, long budget, Progress progress)
      throws SQLException, IOException, InterruptedException, Transactions.UnknownOutcome {
    long confirmed = slot.confirmedLsn();
    long left = budget;
    long needed = 0;
    try (Rows chunk = new Rows()) {
      while (confirmed < end && needed == 0) {
        long until = Math.max(Math.min(end, confirmed + 16 * CHUNK_BYTES), spilledBefore.endLsn());
        try (Transactions.Committed next = reader.next(until, replication::await)) {
          long size = next == null ? 0 : next.walBytes();
          boolean isFull = chunk.walBytes() >= CHUNK_BYTES || chunk.walBytes() + size > left;
          // Do not commit the chunk before the reader has reached the end LSN of spilledBefore.
          // Suppose that an earlier pass stored transactions A and B, and was interrupted before it
          // advanced the slot. B is then spilledBefore, and the slot sends both transactions again.
          // This pass adds A to the chunk, because A cannot be recognized as a duplicate. When B
          // arrives, add() recognizes it and empties the chunk. Committing the chunk before that
          // would store A twice.
          if ((next == null || isFull) && reader.reached() >= spilledBefore.endLsn()) {
            if (chunk.walBytes() > left) {
              needed = chunk.walBytes();
              break;
            }
            left -= chunk.walBytes();
            long reached = Math.max(confirmed, reader.reached());
            commit(chunk, reached);
            progress.advance((Math.min(reached, end) - confirmed) >> 20);
            confirmed = reached;
            needed = size > left ? size : 0;
          }
          if (next != null && needed == 0) {
            add(next, chunk);
          }
        }
      }
    }
    reader.finishAt(confirmed);
    return needed;
  }

  private void add(Transactions.Committed transaction, Rows chunk)
      throws SQLException, IOException {
    if (transaction.identity().equals(spilledBefore)) {
      chunk.close();
      lastSpilled = spilledBefore;
    } else if (transaction.walBytes() > 0) {
      transaction.moveTo(chunk);
      lastSpilled = transaction.identity().id() == 0 ? lastSpilled : transaction.identity();
    }
  }

  private void commit(Rows chunk, long lsn) throws SQLException, IOException, InterruptedException {
    Tally stored = new Tally();
    store.setAutoCommit(false);
    chunk.drain(batch -> insert(batch, stored));
    Queries.run(
        store,
        "SELECT outbox_cdc_spill_confirm(?::text, ?, ?::pg_lsn, ?, ?, ?)",
        slot.name,
        reader.senderPid(),
        PgOutput.lsnText(lsn),
        lastSpilled.endLsn(),
        lastSpilled.id(),
        lastSpilled.micros());
    store.setAutoCommit(true);
    tally.moved += stored.moved;
    tally.walBytes += stored.walBytes;
    replication.await();
    reader.confirm(lsn);
  }

  private void insert(List<Rows.Row> batch, Tally stored) throws SQLException {
    List<byte[]> relations = new ArrayList<>();
    int[] relationNumbers = new int[batch.size()];
    for (int i = 0; i < relationNumbers.length; i++) {
      Changes.Change change = batch.get(i).change();
      if (change.relation().length > 0) {
        if (relations.isEmpty()
            || !Arrays.equals(relations.get(relations.size() - 1), change.relation())) {
          relations.add(change.relation());
        }
        relationNumbers[i] = relations.size();
      }
      stored.moved += change.isEvent() ? 1 : 0;
      stored.walBytes += batch.get(i).walBytes();
    }
    Queries.run(
        store,
        "SELECT outbox_cdc_spill(?::text, ?, ?::text[], ?, ?, ?, ?, ?, ?)",
        slot.name,
        batch.stream().mapToLong(row -> row.change().outbox()).toArray(),
        batch.stream().map(row -> row.change().id()).toArray(String[]::new),
        batch.stream().mapToLong(Rows.Row::lsn).toArray(),
        batch.stream().mapToLong(Rows.Row::transactionId).toArray(),
        batch.stream().mapToLong(Rows.Row::micros).toArray(),
        relationNumbers,
        relations.toArray(byte[][]::new),
        batch.stream().map(row -> row.change().message()).toArray(byte[][]::new));
  }
}
