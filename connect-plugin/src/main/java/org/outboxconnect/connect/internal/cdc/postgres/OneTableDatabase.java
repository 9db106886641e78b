package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.connect.errors.RetriableException;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;

/**
 * Gives the relay of a one-table setup, or of a second slot, its access to PostgreSQL. It runs the
 * relay's queries on one connection, and starts the reader of the slot.
 */
public final class OneTableDatabase implements AutoCloseable {

  /**
   * The end of the flushed WAL at one time. Times are in microseconds, by the database's clock.
   *
   * @param completeMicros a time such that the earlier commits precede the LSN
   */
  public record WalEnd(long lsn, long micros, long completeMicros) {}

  /** An asynchronous commit is flushed within three of the WAL writer's delays. */
  private static final String WAL_END =
      """
      SELECT pg_current_wal_flush_lsn() - '0/0', (extract(epoch FROM now()) * 1000000)::bigint,
        (extract(epoch FROM now() - 3 * current_setting('wal_writer_delay')::interval) * 1000000)::bigint
      """;

  private static final String SNAPSHOT =
      """
      SELECT pg_snapshot_xmax(snapshot)::text::bigint, ARRAY(SELECT pg_snapshot_xip(snapshot)::text::bigint)
      FROM pg_current_snapshot() AS snapshot
      """;

  private final CdcConfig config;
  private final PostgresCdcStore.Reader<ChangeStream> reader;
  private final CdcConnection database;
  private final ServerWatch watch;

  /** Connects to the database. */
  public OneTableDatabase(CdcConfig config, PostgresCdcStore.Reader<ChangeStream> reader)
      throws SQLException {
    this.config = config;
    this.reader = reader;
    this.database = CdcConnection.open(config);
    this.watch = new ServerWatch(config);
  }

  public OneTableCheck check() throws SQLException {
    if (!config.isOneTable()) {
      Optional<DatabaseCheck> full =
          database.unlessLocked(() -> DatabaseCheck.of(database, config));
      if (full.isPresent() && !full.get().orThrow().outboxes().isEmpty()) {
        throw new RetriableException("An outbox has been registered with the slot");
      }
    }
    return OneTableCheck.of(database, config);
  }

  /**
   * Whether a table's rows are events. A second slot's publication can have all tables, including
   * copies of an outbox. If it lists them by name, the slot can also have rows of a former outbox.
   */
  public boolean isOutbox(String table, List<String> columns) throws SQLException {
    if (config.isOneTable()) {
      return OneTableCheck.isOutbox(columns);
    }
    return DatabaseCheck.of(database, config).outboxes.contains(table)
        || (OneTableCheck.isOutbox(columns)
            && columns.contains("transient")
            && !check().outboxes().isEmpty());
  }

  /** Returns a test for the transactions that have ended. The slot has only 32 bits of an ID. */
  public LongPredicate endedTransactions() throws SQLException {
    return database.one(
        SNAPSHOT,
        row -> {
          int next = (int) row.getLong(1);
          Set<Integer> running =
              Stream.of((Long[]) row.getArray(2).getArray())
                  .map(Long::intValue)
                  .collect(Collectors.toSet());
          return id -> id == 0 || ((int) id - next < 0 && !running.contains((int) id));
        });
  }

  /** Returns the slot's confirmed LSN, and throws if another process is reading the slot. */
  public long idlePosition() throws SQLException {
    return PostgresSlotStore.idlePosition(database, config);
  }

  /** Whether the slot is still confirmed exactly up to this LSN. */
  public boolean isSlotAt(long lsn) throws SQLException {
    return database.one(
        "SELECT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = ?::name AND confirmed_flush_lsn - '0/0' = ?)",
        row -> row.getBoolean(1),
        config.slot(),
        lsn);
  }

  public ChangeStream stream(Position.Origin origin) throws SQLException {
    return reader.start(database, origin);
  }

  /** Reads how far a slot can be streamed at present. */
  public WalEnd walEnd() throws SQLException {
    return database.one(WAL_END, row -> new WalEnd(row.getLong(1), row.getLong(2), row.getLong(3)));
  }

  /** Closes the stream when the server shuts down, or when the server has ended the stream. */
  public void onShutdown(BooleanSupplier hasConnected, Runnable closeStream) {
    watch.whileActive(database, hasConnected, closeStream);
  }

  public void throwIfShutDown() throws SQLException {
    watch.throwIfFailed();
  }

  @Override
  public void close() {
    watch.close();
    database.close();
  }
}
