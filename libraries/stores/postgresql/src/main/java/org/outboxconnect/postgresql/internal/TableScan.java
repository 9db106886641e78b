package org.outboxconnect.postgresql.internal;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.EventRow;
import org.outboxconnect.relay.store.StoreSession.Batch;
import org.outboxconnect.relay.store.StoreSession.Query;
import org.outboxconnect.relay.store.StoreSettings;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the next outbox rows in the buckets that a polling relay owns. A <i>bucket</i> is one of
 * the groups into which an outbox's aggregates are divided.
 *
 * <p>A row's <i>position</i> is its number from the table's sequence. Suppose that event A was
 * committed before event B of the same aggregate was inserted. A then has the smaller position, and
 * every query that sees B also sees A. Each query therefore reads rows in the order of their
 * positions, which keeps A ahead of B.
 *
 * <p>A query need not start at the first position. It only has to include every position at which
 * an unread row exists or can still appear. {@link Positions} tracks where that range begins.
 * Events that have to wait, for example behind a parked event, stay unchanged in the table. Once
 * their positions are closed, the queries start above those events and do not scan them again.
 */
final class TableScan {

  private static final Logger LOG = LoggerFactory.getLogger(TableScan.class);

  /**
   * The minimum time between two updates of the horizon, which is the position up to which no
   * further row can appear. An update reads pg_locks, which is too expensive to do for every query
   * during a backlog.
   */
  private static final long HORIZON_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * By how many positions the reads must have passed the closed ones before the horizon is updated
   * for them. An update delays the next event by more than it takes to scan so many rows again.
   */
  private static final int HORIZON_POSITIONS = 100;

  private final OutboxTable table;
  private final Connection connection;
  private final SequenceWatch sequence;
  private final OutboxReader reader;
  private long nextHorizonNanos = System.nanoTime();

  /**
   * The events that were skipped because their Kafka partitions are unavailable, and whose
   * positions are still open. Queries must exclude them one by one, because SQL cannot tell an
   * event's partition.
   */
  private final List<Event> skipped = new ArrayList<>();

  private Positions positions = new Positions();

  /**
   * The position up to which the queries have read all rows that were visible at the time. Unlike
   * with a closed position, a transaction that commits late can still add a row below this
   * position.
   */
  private long reached = Long.MIN_VALUE;

  private long lastRead = Long.MIN_VALUE;
  private boolean hasSkipped;

  TableScan(Connection connection, OutboxTable table, StoreSettings settings) throws SQLException {
    this.table = table;
    this.connection = connection;
    boolean readsWal = SequenceWatch.hasWalFunctions(connection);
    this.sequence = new SequenceWatch(connection, table, readsWal);
    this.reader = new OutboxReader(connection, table, settings, sequence, readsWal);
  }

  /** Reads the next batch. Returns empty if the sequence was reset. */
  Optional<Batch> read(Query query) throws SQLException {
    // Advance the horizon when that could let later queries start higher. That is the case if
    // enough rows have been read since, or if the queries keep scanning events that have to wait.
    long closed = positions.closedUntil();
    if ((closed + HORIZON_POSITIONS < lastRead || closed == Long.MIN_VALUE || excludesEvents(query))
        && System.nanoTime() - nextHorizonNanos >= 0) {
      advanceHorizon();
      nextHorizonNanos = System.nanoTime() + HORIZON_NANOS;
    }
    List<EventRow> retries = reader.read(query.retries());
    OutboxReader.Rows found = readNewRows(query);
    if (sequence.wasReset()) {
      LOG.info("The sequence of {} was reset; reading from the start", table.name());
      positions = new Positions();
      rescan();
      lastRead = Long.MIN_VALUE;
      return Optional.empty();
    }
    return Optional.of(new Batch(retries, found.rows(), found.isLast()));
  }

  private void advanceHorizon() throws SQLException {
    String sql =
        "SELECT CASE WHEN is_called THEN last_value ELSE last_value - 1 END FROM %s; %s"
            .formatted(table.sequence(), Positions.WRITERS);
    try (PreparedStatement statement = Queries.prepare(connection, sql, new long[] {table.oid()})) {
      statement.execute();
      long lastDrawn = Queries.map(statement.getResultSet(), row -> row.getLong(1)).get(0);
      statement.getMoreResults();
      positions.noteWriters(
          lastDrawn, Set.copyOf(Queries.map(statement.getResultSet(), row -> row.getString(2))));
    }
  }

  /**
   * Reads the new rows, and then checks whether the sequence was reset. After a reset, new rows get
   * low positions, so a query that starts at the first open position misses them. If the check came
   * first, the sequence could be reset unnoticed between the check and the query.
   */
  private OutboxReader.Rows readNewRows(Query query) throws SQLException {
    if (query.limit() == 0) {
      sequence.check();
      return new OutboxReader.Rows(List.of(), true);
    }
    Positions.Scan scan = positions.scan();
    OutboxReader.Rows found = reader.read(positions.closedUntil(), query, skipped);
    List<EventRow> rows = found.rows();
    long last = rows.isEmpty() ? Long.MIN_VALUE : rows.get(rows.size() - 1).event().position();
    long covered = found.isLast() ? Long.MAX_VALUE : last;
    lastRead = Math.max(lastRead, last);
    reached = Math.max(reached, covered);
    // The query has only one range, and leaves out the known rows itself.
    positions.finish(scan, new long[0], covered);
    Map<Boolean, List<EventRow>> suspended =
        rows.stream()
            .collect(Collectors.partitioningBy(row -> query.isSuspended().test(row.event())));
    requireNonNull(suspended.get(true)).forEach(row -> skipped.add(row.event()));
    hasSkipped |= !skipped.isEmpty();
    skipped.removeIf(event -> !positions.isOpen(event.position()));
    return new OutboxReader.Rows(requireNonNull(suspended.get(false)), found.isLast());
  }

  /**
   * Whether some events have to wait, behind a parked event or for an unavailable topic or
   * partition. A query that starts at the first position would have to scan those events without
   * returning them.
   */
  boolean excludesEvents(Query query) {
    return !query.waiting().isEmpty() || !query.suspendedTypes().isEmpty() || hasSkipped;
  }

  /**
   * Whether the rows that the last read returned were known to be durable at the end of that read.
   */
  boolean isDurable() {
    return sequence.isFlushed(reader.walEnd());
  }

  boolean hasReached(long position) {
    return position <= reached;
  }

  /** Makes the next query start at the first position. */
  void rewind() {
    positions.reopen(Long.MIN_VALUE, Long.MAX_VALUE);
  }

  /**
   * Makes the next query start at the first position, and also resets {@link #reached}. Call this
   * method when rows that earlier queries excluded no longer have to wait.
   *
   * <p>One of those rows may be an earlier event of the same aggregate as a parked event. A retry
   * of the parked event must not be sent before that row. If the relay is configured to make later
   * events wait behind a parked event, it retries a parked event only if {@link #hasReached} is
   * true for its position. Resetting {@code reached} therefore delays the retry until the queries
   * have read the earlier rows.
   */
  void rescan() {
    rewind();
    reached = Long.MIN_VALUE;
    skipped.clear();
    hasSkipped = false;
  }
}
