package org.outboxconnect.bench.relay;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.OptionalInt;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** The bundle without logical replication: {@code outbox-polling.json}. */
public final class PollingSide extends PackagedSide {

  private static final String DATABASE = "polling";
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final Path connectorFile;
  private final int tasks;
  private final boolean notify;
  private final OptionalInt maxRecordBytes;

  /**
   * The packaged connector with two changes.
   *
   * @param notify whether commits wake the relay
   */
  public PollingSide(Path connectorFile, int tasks, boolean notify) {
    this(connectorFile, tasks, notify, OptionalInt.empty());
  }

  private PollingSide(Path connectorFile, int tasks, boolean notify, OptionalInt maxRecordBytes) {
    super(DATABASE, OutboxMode.RETAINED);
    this.connectorFile = connectorFile;
    this.tasks = tasks;
    this.notify = notify;
    this.maxRecordBytes = maxRecordBytes;
  }

  /** The same with a connector that parks larger records. */
  public PollingSide withMaxRecordBytes(int bytes) {
    return new PollingSide(connectorFile, tasks, notify, OptionalInt.of(bytes));
  }

  @Override
  public void reset(PostgresServer postgres) throws SQLException {
    try (Connection connection = postgres.dataSource(DATABASE).getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("TRUNCATE outbox, outbox_parked");
      statement.execute("SELECT outbox_notify(%s)".formatted(notify));
      statement.execute("CHECKPOINT");
    }
  }

  @Override
  public ConnectorFile connector() throws Exception {
    ConnectorFile file =
        ConnectorFile.read(connectorFile)
            .with("database.dbname", DATABASE)
            .with("tasks.max", Integer.toString(tasks))
            .with("notify.enabled", Boolean.toString(notify));
    return maxRecordBytes.isPresent()
        ? file.with("payload.max.bytes", Integer.toString(maxRecordBytes.getAsInt()))
        : file;
  }

  @Override
  public void awaitActive(PostgresServer postgres) {
    Wait.require("%d relays".formatted(tasks), TIMEOUT, () -> sessions(postgres) == tasks);
  }

  @Override
  public void awaitIdle(PostgresServer postgres) {
    Wait.require("the end of all relays", TIMEOUT, () -> sessions(postgres) == 0);
  }

  @Override
  public void clean(PostgresServer postgres) {
    awaitIdle(postgres);
  }

  private static long sessions(PostgresServer postgres) throws SQLException {
    return count(
        postgres,
        "SELECT count(*) FROM pg_stat_activity WHERE application_name ~ '^outbox-polling( |$)'");
  }

  /** Transactions that have ended in this database; each query of an idle relay is one. */
  public static long transactions(PostgresServer postgres) throws SQLException {
    return count(
        postgres,
        "SELECT xact_commit + xact_rollback FROM pg_stat_database WHERE datname = '%s'"
            .formatted(DATABASE));
  }

  private static long count(PostgresServer postgres, String query) throws SQLException {
    try (Connection connection = postgres.connect();
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      row.next();
      return row.getLong(1);
    }
  }
}
