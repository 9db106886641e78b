package org.outboxconnect.connect;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** A lock on a table, as maintenance or a queue behind a dump holds it. */
public final class TableLock implements AutoCloseable {

  /** The names of all tables of an installation. */
  public static final String OUR_TABLES =
      "SELECT tablename FROM pg_tables WHERE tablename LIKE 'outbox%' ORDER BY 1";

  /** {@code CREATE INDEX} takes the second, which lets others read. */
  public static final List<String> MODES = List.of("ACCESS EXCLUSIVE", "SHARE");

  /** Writes an event with a number as its payload, and uses no other table than the outbox. */
  public static final String INSERT =
      "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES (gen_random_uuid(), 'order', 'a', 'Placed', '%d')";

  private final Connection connection;
  private final String table;

  /** Takes the lock, and owns the connection. */
  public TableLock(Connection connection, String table, String mode) throws SQLException {
    this.connection = connection;
    this.table = table;
    PollingDatabase.run(connection, "BEGIN", "LOCK %s IN %s MODE".formatted(table, mode));
  }

  /** Whether another session is waiting for it. */
  public boolean isAwaited() throws SQLException {
    return !PollingDatabase.texts(
            connection,
            "SELECT 1 FROM pg_locks WHERE NOT granted AND relation = '%s'::regclass"
                .formatted(table))
        .isEmpty();
  }

  @Override
  public void close() throws SQLException {
    try (connection) {
      PollingDatabase.run(connection, "ROLLBACK");
    }
  }
}
