package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.relay.internal.store.Renewal;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.Parked;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSession.Batch;
import org.outboxconnect.relay.store.StoreSession.Marks;
import org.outboxconnect.relay.store.StoreSession.Query;
import org.outboxconnect.relay.store.StoreSession.Share;
import org.postgresql.PGConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A polling relay's session with PostgreSQL. Its connection holds the advisory locks through which
 * the relay owns its buckets, reads events, and marks them as published. The connection is always
 * in autocommit mode.
 */
public final class PostgresSession implements StoreSession {

  /**
   * Marks events as published. It matches IDs as well as positions, because another event may have
   * the same position after a TRUNCATE. {@code IS TRUE} keeps the planner from turning the subquery
   * for the IDs into a join, whose plan could start by reading all unpublished rows. The setting
   * {@code outbox.marking} lets the table skip its validation rules.
   */
  private static final String MARK =
      """
      UPDATE %s SET published_at = clock_timestamp()
      WHERE published_at IS NULL AND position = ANY (?) AND (id IN (SELECT unnest(?::uuid[]))) IS TRUE
        AND (SELECT set_config('outbox.marking', 'on', true)) IS NOT NULL
      """;

  /**
   * Forces a synchronous commit without changing any data. A commit waits for the disk and for
   * synchronous standbys only if its transaction wrote WAL. So this statement makes a write and
   * rolls it back to a savepoint. That still counts as having written WAL, and logical decoding
   * discards the write.
   */
  private static final String FLUSH = "BEGIN; SAVEPOINT flush; %s; ROLLBACK TO flush; COMMIT";

  /**
   * The preferred write for {@link #FLUSH}: a logical decoding message. It needs no table, so no
   * lock can delay it.
   */
  private static final String WRITE_MESSAGE =
      "SELECT pg_catalog.pg_logical_emit_message(true, 'outbox-flush', '')";

  /** The write for {@link #FLUSH} if the role may not write logical decoding messages. */
  private static final String WRITE_ROW =
      """
      INSERT INTO %s (event_id, aggregate_type, aggregate_id, reason, state)
      VALUES (gen_random_uuid(), '', '', '', 'parked')
      """;

  /**
   * Each periodic table check normally restarts reading at the first position. While events are
   * held back, only one in this many checks does so, because such a read has to scan all of the
   * waiting events again.
   */
  private static final int CHECKS_PER_REWIND = 60;

  private static final Logger LOG = LoggerFactory.getLogger(PostgresSession.class);

  private interface Operation<T> {
    T run() throws SQLException;
  }

  private final PostgresStore store;
  private final Connection connection;
  private final OutboxTable table;
  private final RelayRegistration registration = new RelayRegistration();
  private final BucketLocks locks;
  private final ParkedTable parked;
  private final TableScan scan;
  private final AtomicBoolean notified = new AtomicBoolean();
  private final Renewal renewal;
  private long nextCheckNanos;
  private long checksWhileHolding;
  private boolean mayWriteMessages = true;

  PostgresSession(PostgresStore store, Connection connection, OutboxTable table)
      throws SQLException {
    this.store = store;
    this.connection = connection;
    this.table = table;
    registration.renew(connection, table, store);
    this.locks = new BucketLocks(connection, table, PoolerCheck.problem(store.endpoint));
    this.parked = new ParkedTable(connection, table);
    this.scan = new TableScan(connection, table, store.settings);
    this.nextCheckNanos = System.nanoTime() + store.checkInterval.toNanos();
    this.renewal = new Renewal(store.settings.sessionTimeout(), this::keepAlive);
  }

  /**
   * Keeps the session from timing out. It runs on the renewal's thread, and the driver serializes
   * the statements of the two threads.
   */
  private void keepAlive() throws SQLException {
    Queries.run(connection, "SELECT 1");
    // Take the notifications, or the driver would collect them without limit while Connect does not
    // poll the task, for example because the task is paused.
    if (connection.unwrap(PGConnection.class).getNotifications().length > 0) {
      notified.set(true);
    }
  }

  /** The table, quoted and with its schema. */
  public String tableName() {
    return table.name();
  }

  @Override
  public Share share() throws StoreException {
    return call(locks::share);
  }

  @Override
  public void declare(int destination) throws StoreException {
    call(() -> locks.declare(destination));
  }

  @Override
  public Map<Integer, String> destinations() throws StoreException {
    return call(locks::destinations);
  }

  @Override
  public Set<Integer> acquire(Set<Integer> buckets) throws StoreException {
    return call(() -> locks.acquire(buckets));
  }

  @Override
  public void release(Set<Integer> buckets) throws StoreException {
    call(() -> locks.release(buckets));
  }

  @Override
  public Optional<Batch> read(Query query) throws StoreException {
    return call(
        () -> {
          if (System.nanoTime() - nextCheckNanos >= 0) {
            verify();
            if (!scan.excludesEvents(query) || ++checksWhileHolding % CHECKS_PER_REWIND == 0) {
              // Read from the first position again. That finds rows whose published_at was cleared,
              // and rows that got a low position after an undetected setval on the sequence.
              scan.rewind();
            }
            nextCheckNanos = System.nanoTime() + store.checkInterval.toNanos();
          }
          if (store.settings.listens()) {
            // Discard the notifications: the query will see their events, and the driver would keep
            // them all.
            connection.unwrap(PGConnection.class).getNotifications();
          }
          Optional<Batch> batch = scan.read(query);
          // Discard the batch and read again from the start if an operator has resolved parked
          // events, for example by correcting their aggregate. The corrected events are free to be
          // sent, but this read may have begun at a position after the first of them.
          if (batch.isPresent()
              && !batch.get().rows().isEmpty()
              && parked.hasNewlyResolved(query.waiting().keySet())) {
            scan.rescan();
            return Optional.empty();
          }
          return batch;
        });
  }

  @Override
  public boolean ordersAcrossAggregates() {
    return true;
  }

  @Override
  public void rescan() {
    scan.rescan();
  }

  @Override
  public boolean hasReached(Event event) {
    return scan.hasReached(event.position());
  }

  /**
   * Whether the rows of the last read are durable. That this session still owns its buckets needs
   * no separate proof, because the statement that follows a read shows that the session, and so its
   * locks, still exist.
   */
  @Override
  public boolean isConfirmed() {
    return scan.isDurable();
  }

  /**
   * Marks events as published. If {@code confirm} is true, this method always makes a synchronous
   * commit, even if it marks no row. That commit also makes the events durable that writers have
   * committed asynchronously.
   */
  @Override
  public void mark(List<Event> events, boolean confirm) throws StoreException {
    int marked = events.isEmpty() ? 0 : call(() -> update(connection, events));
    if (marked == 0 && confirm) {
      call(this::flush);
    }
  }

  private int update(Connection on, List<Event> events) throws SQLException {
    try (PreparedStatement mark = on.prepareStatement(MARK.formatted(table.name()))) {
      OutboxReader.setEvents(mark, 1, events);
      return mark.executeUpdate();
    }
  }

  private boolean flush() throws SQLException {
    if (mayWriteMessages) {
      try {
        return flush(WRITE_MESSAGE);
      } catch (SQLException e) {
        if (!Problem.concernsTable(e)) {
          throw e;
        }
        mayWriteMessages = false;
      }
    }
    return flush(WRITE_ROW.formatted(table.parked()));
  }

  private boolean flush(String write) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      try {
        return statement.execute(FLUSH.formatted(write));
      } catch (SQLException e) {
        if (Problem.concernsTable(e)) {
          statement.execute(
              "ROLLBACK"); // End the failed transaction, because verify() runs next on this
          // connection.
        }
        throw e;
      }
    }
  }

  @Override
  public Optional<Marks> openMarks() throws StoreException {
    if (!store.endpoint.allowsSecondConnection()) {
      return Optional.empty();
    }
    Connection second = translated(store.endpoint::open);
    try {
      SessionOptions.apply(
          second, store.settings.sessionTimeout(), Endpoint.APPLICATION + "-marker");
    } catch (SQLException e) {
      Jdbc.close(second);
      throw Problem.failureOf(e);
    }
    return Optional.of(
        new Marks() {
          @Override
          public int mark(List<Event> events) throws StoreException {
            return translated(() -> update(second, events));
          }

          @Override
          public void close() {
            Jdbc.close(second);
          }
        });
  }

  @Override
  public List<Parked> parked(Set<Integer> buckets) throws StoreException {
    return call(() -> parked.load(buckets));
  }

  @Override
  public void park(Parked event, String reason) throws StoreException {
    call(() -> parked.save(event, reason));
  }

  @Override
  public void unpark(List<Event> events) throws StoreException {
    call(() -> parked.delete(events));
  }

  @Override
  public boolean awaitCommit(long maxMillis) throws StoreException {
    // Wait for longer than PEEK_MILLIS. A timeout of 0 would wait forever, and with a timeout of
    // exactly PEEK_MILLIS, the socket would not wait at all.
    int millis = (int) Math.max(PeekingSocketFactory.PEEK_MILLIS + 1, maxMillis);
    return notified.getAndSet(false)
        || call(() -> connection.unwrap(PGConnection.class).getNotifications(millis).length > 0);
  }

  /**
   * Runs an operation and translates its failure. If an object or a privilege is missing, it first
   * runs the table check, which has the better message.
   */
  private <T> T call(Operation<T> operation) throws StoreException {
    return translated(
        () -> {
          try {
            return operation.run();
          } catch (SQLException e) {
            if (Problem.concernsTable(e)) {
              verify();
            }
            throw e;
          }
        });
  }

  private static <T> T translated(Operation<T> operation) throws StoreException {
    try {
      return operation.run();
    } catch (SQLException e) {
      throw Problem.failureOf(e);
    }
  }

  /**
   * Repeats the table checks that ran when the session was opened. A missing notification trigger
   * only delays events, so it is logged instead of failing the session.
   */
  private void verify() throws SQLException {
    for (Problem problem : TableCheck.problems(connection, store.settings)) {
      if (!problem.key().equals(Problem.NOTIFY)) {
        throw new UnusableTableException(problem);
      }
      LOG.warn("Polling without notifications: {}", problem.text());
    }
    if (!OutboxTable.find(connection, store.settings.table()).equals(Optional.of(table))) {
      throw table.replaced();
    }
    registration.renewUnlessLocked(connection, table, store);
  }

  @Override
  public void close() {
    renewal.close();
    Jdbc.close(connection);
  }
}
