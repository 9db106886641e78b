package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.contract.internal.Queries;

/**
 * The events that one transaction has accepted, but will write only just before its commit. This
 * class is for integrations with a framework that manages the transaction. It is not thread-safe.
 *
 * <p>A polling relay sends an aggregate's events in the order of their rows. Outside PostgreSQL,
 * and in a replay, that is the commit order only if each transaction locks the aggregate before it
 * writes the row. The rows must therefore follow the transaction's updates, which take those locks.
 *
 * <p>Each call of {@link #add} is an <i>entry</i>, and the entries are numbered from 0.
 *
 * <p><b>Unstable:</b> this class can change in any release.
 */
public final class DeferredEvents implements AutoCloseable {
  private static final int MAX_BATCH_EVENTS = 1_000;
  private static final long MAX_BATCH_CHARACTERS = 1_000_000;

  /**
   * Opens a cursor that makes a commit fail while events are waiting. PostgreSQL runs the query of
   * such a cursor at the commit, and the cast then raises an error that quotes the text. If the
   * application could commit on the connection itself, its changes would commit without the events.
   */
  private static final String BLOCK_COMMIT =
      """
      DECLARE outbox_deferred CURSOR WITH HOLD FOR SELECT pg_catalog.concat(
        'this transaction has sent records that wait for the flush of JPA, so it must not commit on its connection; commit through Spring, or set outbox.lock-aggregates=true')::boolean\
      """;

  /**
   * Keeps the number of entries in a setting of the transaction. A rollback to a savepoint restores
   * the setting, which shows the entries that it has undone.
   */
  private static final String STORE_COUNT =
      "pg_catalog.set_config('outbox.deferred_entries', ?, true)";

  /** Keeps the number of written entries likewise, because a rollback can also undo a write. */
  private static final String STORE_WRITTEN =
      "SELECT pg_catalog.set_config('outbox.deferred_written', ?, true)";

  private static final String EXCHANGE_COUNT =
      """
      SELECT EXISTS (SELECT FROM pg_catalog.pg_cursors WHERE name = 'outbox_deferred'),
        NULLIF(pg_catalog.current_setting('outbox.deferred_entries', true), '')::int,
        NULLIF(pg_catalog.current_setting('outbox.deferred_written', true), '')::int, %s\
      """
          .formatted(STORE_COUNT);

  private final OutboxWriter writer;
  private final EventSpool entries = new EventSpool();
  private final BitSet discarded = new BitSet();

  /** The number of entries, from the first on, that have been written or skipped. */
  private int written;

  private record ServerState(boolean blocksCommit, int entries, int written) {}

  /** Creates an empty list, whose events the writer will check and write. */
  public DeferredEvents(OutboxWriter writer) {
    this.writer = writer;
  }

  /**
   * Checks the events as {@link OutboxWriter#appendAll} does, and keeps them with the current trace
   * context. What only the database can refuse is refused by {@link #write}.
   */
  public void add(Connection connection, List<OutboxEvent> events) throws SQLException {
    CallerTransaction.require(connection, OutboxWriter.describeAppend(events.size()));
    if (!events.isEmpty()) {
      EventColumns checked = writer.check(Backend.of(connection), events);
      if (isPostgres(connection) && (size() == 0 || !followRollbacks(connection, size() + 1))) {
        Queries.run(
            connection, "SELECT %s; %s".formatted(STORE_COUNT, BLOCK_COMMIT), "" + (size() + 1));
      }
      entries.add(checked);
    }
  }

  /** The number of entries so far, including the discarded ones. */
  public int size() {
    return entries.size();
  }

  /** Discards the entries that were added since {@link #size} returned this number. */
  public void discardFrom(int size) {
    discarded.set(size, size());
  }

  /** Whether an entry is neither written nor discarded. */
  public boolean hasUnwritten() {
    return discarded.nextClearBit(written) < size();
  }

  /**
   * Writes the events that have waited so far, and lets further ones wait. Outside PostgreSQL, the
   * caller must also call this method before each savepoint, or a rollback could lose them.
   */
  public void writeEarly(Connection connection) throws SQLException {
    CallerTransaction.requireCommittable(connection);
    boolean isPostgres = isPostgres(connection);
    if (isPostgres) {
      followRollbacks(connection, size());
    }
    writeRemaining(connection);
    if (isPostgres) {
      Queries.run(connection, STORE_WRITTEN, Integer.toString(written));
    }
  }

  /** Writes the remaining events in the order in which they were added. Call it only once. */
  public void write(Connection connection) throws SQLException {
    if (isPostgres(connection) || hasUnwritten()) {
      CallerTransaction.requireCommittable(connection);
    }
    if (isPostgres(connection) && followRollbacks(connection, size())) {
      Queries.execute(connection, "CLOSE outbox_deferred");
    }
    writeRemaining(connection);
  }

  private void writeRemaining(Connection connection) throws SQLException {
    Batch batch = new Batch(connection);
    entries.read(
        written,
        (index, entry) -> {
          if (!discarded.get(index)) {
            batch.add(entry);
          }
        });
    batch.write();
    written = size();
  }

  private static boolean isPostgres(Connection connection) throws SQLException {
    return Backend.of(connection).abortsTransactions();
  }

  /**
   * Discards the entries that PostgreSQL has rolled back, and tells it the new number. Returns
   * whether the commit is still blocked, which it is unless every entry has been rolled back.
   */
  private boolean followRollbacks(Connection connection, int newSize) throws SQLException {
    ServerState server =
        Queries.one(
            connection,
            EXCHANGE_COUNT,
            row -> new ServerState(row.getBoolean(1), row.getInt(2), row.getInt(3)),
            Integer.toString(newSize));
    boolean isReset = server.blocksCommit && server.entries == 0;
    if (!isReset) {
      discardFrom(server.entries);
      written = server.written;
    } else if (written > 0 || size() - discarded.cardinality() > 1) {
      throw new SQLException(
          "RESET ALL has hidden which of this transaction's records a rollback to a savepoint has undone. [Hint: reset your own settings by name, or set outbox.lock-aggregates=true]",
          "25000");
    }
    return server.blocksCommit;
  }

  /** Releases the events, whether or not they were written. */
  @Override
  public void close() {
    entries.close();
  }

  /** Combines consecutive entries, so that one statement writes them. */
  private final class Batch {
    private final Connection connection;
    private final List<EventColumns> parts = new ArrayList<>();
    private final Set<String> ids = new HashSet<>();
    private long characters;

    Batch(Connection connection) {
      this.connection = connection;
    }

    void add(EventColumns entry) throws SQLException {
      // A repeated ID begins a new statement, because the IDs of one statement must be distinct.
      if (ids.size() >= MAX_BATCH_EVENTS
          || characters >= MAX_BATCH_CHARACTERS
          || !Collections.disjoint(ids, entry.ids())) {
        write();
      }
      parts.add(entry);
      ids.addAll(entry.ids());
      characters += entry.characters();
    }

    void write() throws SQLException {
      if (!parts.isEmpty()) {
        writer.write(connection, Backend.of(connection), EventColumns.concat(parts));
      }
      parts.clear();
      ids.clear();
      characters = 0;
    }
  }
}
