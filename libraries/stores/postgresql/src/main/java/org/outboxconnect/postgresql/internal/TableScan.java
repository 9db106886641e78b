package org.outboxconnect.postgresql.internal;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.outboxconnect.relay.store.Event;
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
 * that could exist and are not known, in the order of their positions. Held events stay where they
 * are: the queries begin above them.
 */
final class TableScan {

  private static final Logger LOG = LoggerFactory.getLogger(TableScan.class);

  /**
   * The minimum time between two updates of the horizon. An update reads pg_locks, which is too
   * expensive for every query of a backlog.
   */
  private static final long HORIZON_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final OutboxTable table;
  private final Horizon horizon;
  private final SequenceWatch sequence;
  private final OutboxReader reader;
  private long nextHorizonNanos = System.nanoTime();

  /** The events of unavailable partitions that are not yet settled. SQL cannot recognize them. */
  private final List<Event> skipped = new ArrayList<>();

  /** The position up to which all rows have been read, and no further row can appear. */
  private long settled = Long.MIN_VALUE;

  /** The position up to which all rows that were visible have been read once. */
  private long reached = Long.MIN_VALUE;

  private long lastRead = Long.MIN_VALUE;
  private boolean hasSkipped;

  TableScan(Connection connection, OutboxTable table, StoreSettings settings) throws SQLException {
    this.table = table;
    this.horizon = new Horizon(connection, table);
    boolean readsWal = SequenceWatch.hasWalFunctions(connection);
    this.sequence = new SequenceWatch(connection, table, readsWal);
    this.reader = new OutboxReader(connection, table, settings, readsWal);
  }

  /** Reads the next batch. Returns empty if the sequence was reset. */
  Optional<Batch> read(Query query) throws SQLException {
    // Events that are held back count too, although no query has returned them.
    if ((settled < lastRead || settled == Long.MIN_VALUE || excludesEvents(query))
        && System.nanoTime() - nextHorizonNanos >= 0) {
      horizon.advance();
      nextHorizonNanos = System.nanoTime() + HORIZON_NANOS;
    }
    List<EventRow> retries = reader.read(query.retries());
    OutboxReader.Rows found =
        query.limit() == 0 ? new OutboxReader.Rows(List.of(), true) : readNewRows(query);
    // Check after the queries, because a reset just before them makes them miss the first of the
    // new rows.
    if (sequence.wasReset(reader.walEnd())) {
      LOG.info("The sequence of {} was reset; reading from the start", table.name());
      horizon.reset();
      rescan();
      lastRead = Long.MIN_VALUE;
      return Optional.empty();
    }
    return Optional.of(new Batch(retries, found.rows(), found.isLast()));
  }

  private OutboxReader.Rows readNewRows(Query query) throws SQLException {
    OutboxReader.Rows found = reader.read(settled, query, skipped);
    List<EventRow> rows = found.rows();
    long last = rows.isEmpty() ? Long.MIN_VALUE : rows.get(rows.size() - 1).event().position();
    long covered = found.isLast() ? Long.MAX_VALUE : last;
    lastRead = Math.max(lastRead, last);
    reached = Math.max(reached, covered);
    settled = Math.max(settled, Math.min(horizon.position(), covered));
    Map<Boolean, List<EventRow>> suspended =
        rows.stream()
            .collect(Collectors.partitioningBy(row -> query.isSuspended().test(row.event())));
    requireNonNull(suspended.get(true)).forEach(row -> skipped.add(row.event()));
    hasSkipped |= !skipped.isEmpty();
    skipped.removeIf(event -> event.position() <= settled);
    return new OutboxReader.Rows(requireNonNull(suspended.get(false)), found.isLast());
  }

  /** Whether a query from the first position would pass over events that are held back. */
  boolean excludesEvents(Query query) {
    return !query.waiting().isEmpty() || !query.suspendedTypes().isEmpty() || hasSkipped;
  }

  /** Whether the rows of the last read were durable when it ended. */
  boolean isDurable() {
    return sequence.isFlushed();
  }

  boolean hasReached(long position) {
    return position <= reached;
  }

  /** Makes the next query start at the first position. */
  void rewind() {
    settled = Long.MIN_VALUE;
  }

  /**
   * Rewinds, and also resets what has been reached, so that no retry is sent ahead of earlier rows.
   * Call it when rows that were excluded may be sent.
   */
  void rescan() {
    rewind();
    reached = Long.MIN_VALUE;
    skipped.clear();
    hasSkipped = false;
  }
}
