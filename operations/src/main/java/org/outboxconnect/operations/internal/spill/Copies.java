package org.outboxconnect.operations.internal.spill;

import static java.util.stream.Collectors.groupingBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.operations.internal.cli.Json;
import org.outboxconnect.postgresql.internal.replication.PgOutput;

/**
 * Stores and deletes the safety copies of a slot's events, for {@code outboxctl spill}. That
 * command moves a stalled slot's events into a table, so that PostgreSQL can release the WAL. A
 * <i>safety copy</i> is a copy of an event in a table, from which the event can be restored if the
 * slot is lost.
 */
final class Copies {

  private static final int DELETED_PER_CALL = 5_000;

  /**
   * The estimated WAL, in bytes, for deleting one copy. A deletion writes the copy's key to the
   * WAL, and can also write the whole page that holds the copy.
   */
  private static final int WAL_PER_DELETION = 500;

  private final Connection store;
  private final StalledSlot slot;
  private final Tally tally;

  Copies(Connection store, StalledSlot slot, Tally tally) {
    this.store = store;
    this.slot = slot;
    this.tally = tally;
  }

  /**
   * Makes the writers store a safety copy of each new event, beginning one second after this call.
   * A writer caches for one second whether it has to store copies, so it can take that long to
   * notice the change.
   *
   * @return the LSN up to which earlier runs of {@code outboxctl spill} have already copied the
   *     slot's events
   */
  long start() throws SQLException {
    return note(null, null, true);
  }

  /**
   * Records that every event written before the given time has been moved out of the slot or has a
   * safety copy. Those events survive a later loss of the slot. After such a loss, a warning names
   * the period whose events may be missing. The recorded time lets that warning name a shorter
   * period.
   *
   * @param time null to keep the time that is already recorded
   */
  void noteSecured(@Nullable OffsetDateTime time) throws SQLException {
    note(null, time, false);
  }

  private long note(@Nullable String lsn, @Nullable OffsetDateTime time, boolean starts)
      throws SQLException {
    return Queries.one(
        store,
        "SELECT outbox_cdc_secured(?::text, nullif(?, '')::pg_lsn, nullif(?, '')::timestamptz, ?) - '0/0'",
        row -> row.getLong(1),
        slot.name,
        lsn == null ? "" : lsn,
        time == null ? "" : time.toInstant().toString(),
        starts);
  }

  /**
   * Stores a safety copy of each event that was committed before the LSN {@code end} and has no
   * copy yet.
   *
   * @param budget a number of bytes; this method stops once it has written that much WAL
   * @return false if the budget was not enough
   */
  boolean store(SlotReader reader, long end, long budget)
      throws SQLException, IOException, InterruptedException, Transactions.UnknownOutcome {
    long ceiling = tally.walBytes + Math.min(budget, Long.MAX_VALUE / 2);
    try (Rows chunk = new Rows()) {
      while (reader.reached() < end) {
        try (Transactions.Committed next = reader.next(end, () -> {})) {
          if (next == null || chunk.walBytes() >= Transfer.CHUNK_BYTES) {
            chunk.drain(batch -> insert(batch, reader.reached(), ceiling));
            if (tally.walBytes >= ceiling) {
              return false;
            }
            note(PgOutput.lsnText(reader.reached()), null, false);
          }
          if (next != null) {
            next.moveTo(chunk);
          }
        }
      }
    }
    return true;
  }

  private void insert(List<Rows.Row> batch, long endLsn, long ceiling)
      throws SQLException, IOException {
    Map<Long, List<Rows.Row>> byOutbox =
        batch.stream()
            .filter(row -> row.change().isEvent() && row.transactionId() != 0)
            .collect(groupingBy(row -> row.change().outbox()));
    for (List<Rows.Row> rows : byOutbox.values()) {
      if (tally.walBytes >= ceiling) {
        return;
      }
      boolean[] isMessage = new boolean[rows.size()];
      byte[][] contents = new byte[rows.size()][];
      for (int i = 0; i < contents.length; i++) {
        isMessage[i] = rows.get(i).change().relation().length == 0;
        contents[i] = contentOf(rows.get(i).change());
      }
      long copied =
          Queries.one(
              store,
              "SELECT outbox_cdc_copy(?::text, ?::text, ?, ?, ?, ?, ?, ?)",
              row -> row.getLong(1),
              slot.name,
              slot.publication,
              rows.get(0).change().outbox(),
              rows.stream().mapToLong(Rows.Row::lsn).toArray(),
              rows.stream().mapToLong(Rows.Row::micros).toArray(),
              endLsn,
              isMessage,
              contents);
      tally.copied += copied;
      tally.walBytes += rows.stream().mapToLong(Rows.Row::walBytes).sum() * copied / rows.size();
    }
  }

  /**
   * Returns the content of an event's safety copy. For a logical decoding message, that is the
   * content of the message. For a row, it is a JSON object that maps each column's name to its
   * value as text.
   */
  private static byte[] contentOf(Changes.Change change) throws IOException {
    PgOutput.Message parsed = PgOutput.parse(ByteBuffer.wrap(change.message()));
    if (parsed instanceof PgOutput.Emitted emitted) {
      return Changes.bytes(emitted.content());
    }
    var relation = (PgOutput.Relation) PgOutput.parse(ByteBuffer.wrap(change.relation()));
    @Nullable String[] values = ((PgOutput.Insert) parsed).values();
    ObjectNode row = Json.MAPPER.createObjectNode();
    int column = 0;
    for (String name : relation.columnTypes().keySet()) {
      row.put(name, values[column++]);
    }
    return Json.MAPPER.writeValueAsBytes(row);
  }

  /**
   * Deletes the copies of events that have left the slot, and stops before the deletions would
   * write more than {@code budget} bytes of WAL.
   */
  void deletePassed(long budget) throws SQLException {
    long batchBytes = (long) DELETED_PER_CALL * WAL_PER_DELETION;
    long deleted = DELETED_PER_CALL;
    for (long left = budget; deleted >= DELETED_PER_CALL && left > batchBytes; left -= batchBytes) {
      deleted =
          Queries.one(
              store,
              "SELECT deleted FROM outbox_cdc_settle_copies(?::text, ?)",
              row -> row.getLong(1),
              slot.name,
              DELETED_PER_CALL);
      tally.walBytes += deleted * WAL_PER_DELETION;
    }
  }
}
