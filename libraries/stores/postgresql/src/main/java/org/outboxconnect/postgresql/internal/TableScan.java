package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.relay.store.EventRow;
import org.outboxconnect.relay.store.StoreSession.Batch;
import org.outboxconnect.relay.store.StoreSession.Query;
import org.outboxconnect.relay.store.StoreSettings;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the next rows of a session's buckets.
 *
 * <p>If an event was committed before another of its aggregate was inserted, it has the smaller
 * position, and each query that sees the later one sees it too. Each query therefore reads all rows
 * that could exist and are not known, in the order of their positions.
 */
final class TableScan {

  private static final Logger LOG = LoggerFactory.getLogger(TableScan.class);

  /** The horizon reads pg_locks, which is too expensive for every query of a backlog. */
  private static final long HORIZON_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final OutboxTable table;
  private final Horizon horizon;
  private final SequenceWatch sequence;
  private final OutboxReader reader;
  private long nextHorizonNanos = System.nanoTime();

  /** All rows up to here have been read, and no further one can appear among them. */
  private long settled = Long.MIN_VALUE;

  /** All rows that were visible up to here have been read once. */
  private long reached = Long.MIN_VALUE;

  private long lastRead = Long.MIN_VALUE;

  TableScan(Connection connection, OutboxTable table, StoreSettings settings) throws SQLException {
    this.table = table;
    this.horizon = new Horizon(connection, table);
    this.sequence = new SequenceWatch(connection, table);
    this.reader = new OutboxReader(connection, table, settings);
  }

  /** Empty if the sequence was reset. */
  Optional<Batch> read(Query query) throws SQLException {
    if ((settled < lastRead || settled == Long.MIN_VALUE)
        && System.nanoTime() - nextHorizonNanos >= 0) {
      horizon.advance();
      nextHorizonNanos = System.nanoTime() + HORIZON_NANOS;
    }
    List<EventRow> retries = reader.read(query.retries());
    OutboxReader.Rows found =
        query.limit() == 0 ? new OutboxReader.Rows(List.of(), true) : readNewRows(query);
    // After the queries: a reset just before them makes them miss the first of the new rows.
    if (sequence.wasReset()) {
      LOG.info("The sequence of {} was reset; reading from the start", table.name());
      horizon.reset();
      rescan();
      lastRead = Long.MIN_VALUE;
      return Optional.empty();
    }
    return Optional.of(new Batch(retries, found.rows(), found.isLast()));
  }

  private OutboxReader.Rows readNewRows(Query query) throws SQLException {
    OutboxReader.Rows found = reader.read(settled, query);
    List<EventRow> rows = found.rows();
    long last = rows.isEmpty() ? Long.MIN_VALUE : rows.get(rows.size() - 1).event().position();
    long covered = found.isLast() ? Long.MAX_VALUE : last;
    lastRead = Math.max(lastRead, last);
    reached = Math.max(reached, covered);
    settled = Math.max(settled, Math.min(horizon.position(), covered));
    return found;
  }

  boolean hasReached(long position) {
    return position <= reached;
  }

  /** The next query starts at the first position. */
  void rewind() {
    settled = Long.MIN_VALUE;
  }

  /** The same when rows that were excluded may be sent, so that no retry overtakes them. */
  void rescan() {
    rewind();
    reached = Long.MIN_VALUE;
  }
}
