package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.SQLException;
import java.util.function.BooleanSupplier;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.contract.internal.postgresql.OneTable;

/**
 * Gives the relay of a one-table setup its access to PostgreSQL. It runs the relay's queries on one
 * connection, and starts the reader of the slot.
 */
public final class OneTableDatabase implements AutoCloseable {

  /** Starts reading the slot at the slot's own position. */
  public interface Reader {
    ChangeStream start(CdcConnection database, Position.Origin origin) throws SQLException;
  }

  private final CdcConfig config;
  private final Reader reader;
  private final CdcConnection database;
  private final ServerWatch watch;

  /** Connects to the database. */
  public OneTableDatabase(CdcConfig config, Reader reader) throws SQLException {
    this.config = config;
    this.reader = reader;
    this.database = CdcConnection.open(config);
    this.watch = new ServerWatch(config);
  }

  public OneTableCheck check() throws SQLException {
    return OneTableCheck.of(database, config);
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

  /**
   * Commits a logical decoding message with this content, which every slot of the database gets.
   */
  public void writeHeartbeat(String content) throws SQLException {
    database.run(
        "SELECT pg_logical_emit_message(true, ?::text, ?::text)",
        OneTable.HEARTBEAT_PREFIX,
        content);
  }

  /** Closes the stream when the server shuts down, or when the server has ended the stream. */
  public void onShutdown(BooleanSupplier hasConnected, Runnable closeStream) {
    watch.start(database, hasConnected, closeStream);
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
