package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.postgresql.internal.Positions;

/**
 * Gives the CDC relay access to the pending rows of its outboxes. A row is <i>pending</i> until it
 * is settled. It is <i>waiting</i> if it also belongs to the slot's shard, and is neither held nor
 * known to the database as acknowledged.
 */
public interface PendingStore {

  /** The columns that show whether a row was updated after its insert. */
  List<String> DIGESTED =
      List.of("aggregate_type", "aggregate_id", "event_type", "payload", "headers");

  /** Which rows a page has, and what it has of them. */
  enum Content {
    WAITING_KEYS,
    WAITING_EVENTS,
    ALL_EVENTS
  }

  /**
   * The state of an outbox's sequence.
   *
   * @param lastDrawn the last position that it has handed out, or {@link Long#MIN_VALUE}
   * @param basis changes when the sequence is altered or restarted
   * @param isOrdered whether later rows get later positions
   */
  record Sequence(long lastDrawn, long basis, boolean isOrdered) {}

  /**
   * A row of a page.
   *
   * @param firstPosition the position with which it was inserted, and by which the slot names it
   * @param event null in a page of keys
   * @param digest in a page of keys, the hexadecimal SHA-256 of the texts of {@link #DIGESTED},
   *     separated by line feeds
   */
  record Row(RowKey key, long firstPosition, @Nullable CdcEvent event, @Nullable String digest) {

    public Row(RowKey key, long firstPosition, @Nullable CdcEvent event) {
      this(key, firstPosition, event, null);
    }
  }

  /**
   * What one snapshot has shown, in the order of the positions.
   *
   * @param seen the positions of all pending rows up to {@code until}, also of those left out
   * @param until the position up to which the page is complete, or {@link Long#MAX_VALUE}
   * @param sequence as it was after the snapshot
   */
  @SuppressWarnings("ArrayRecordComponent") // A page has thousands of positions.
  record Page(List<Row> rows, long[] seen, long until, Sequence sequence) {

    public boolean isComplete() {
      return until == Long.MAX_VALUE;
    }

    /** Returns the part of the page before a position. */
    public Page before(long position) {
      return new Page(
          rows.stream().takeWhile(row -> row.key.position() < position).toList(),
          LongStream.of(seen).takeWhile(each -> each < position).toArray(),
          position - 1,
          sequence);
    }
  }

  /**
   * Makes this store the only reader of the slot's outboxes, or throws a transient error if they
   * have one.
   */
  void becomeReader() throws SQLException;

  /**
   * Reads the slot once, to settle the rows up to an earlier reader's offset, and to give a row to
   * each later event that an earlier release has left without one.
   */
  void convert(Position offset) throws SQLException;

  /** Returns the sequences of the outboxes by their OIDs. A dropped outbox is left out. */
  Map<Long, Sequence> sequences(List<Outbox> outboxes) throws SQLException;

  /** Returns the open transactions that write to each outbox, for {@link Positions}. */
  Map<Long, Set<String>> writers(List<Outbox> outboxes) throws SQLException;

  /** Returns a position up to which no row waits, although many can be pending as held events. */
  long heldUntil(Outbox outbox) throws SQLException;

  /** Reads the first rows of a scan's ranges, as many as fit into the heap together. */
  Page page(Outbox outbox, Positions.Scan scan, Content content) throws SQLException;

  /** Makes the visible rows durable on this server, and returns an LSN after them. */
  long flush() throws SQLException;

  /**
   * Whether the standbys that could take the slot over have received the WAL up to an LSN. A
   * failover could otherwise undo what Kafka has got.
   */
  boolean isReplicated(long lsn) throws SQLException;
}
