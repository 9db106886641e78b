package org.outboxconnect.bench.relay;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.function.UnaryOperator;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;

/** The bundle as packaged: {@code OutboxWriter} and {@code outbox-cdc.json}. */
public class OursSide extends PackagedSide implements SlotSide {

  private static final String DATABASE = "ours";

  /**
   * Asks for the last pending row, which the index gives at once while the earlier ones are being
   * deleted. The rows of held events stay pending, and precede the backlog. The bare loop and
   * Debezium's class delete nothing, and do not register as a relay.
   */
  private static final String IS_SETTLED =
      """
      SELECT relay <> 'cdc' OR (SELECT position FROM outbox WHERE published_at IS NULL ORDER BY position DESC LIMIT 1)
        IS NOT DISTINCT FROM (SELECT row_position FROM outbox_held ORDER BY outbox_table DESC, row_position DESC LIMIT 1)
      FROM outbox_registry WHERE outbox_table = 'outbox'::regclass\
      """;

  private static final Duration CHECK = Duration.ofMillis(10);
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final Path connectorFile;
  private final UnaryOperator<ConnectorFile> change;

  public OursSide(Path connectorFile) {
    this(connectorFile, packaged -> packaged);
  }

  /** A changed connector. */
  public OursSide(Path connectorFile, UnaryOperator<ConnectorFile> change) {
    this(DATABASE, connectorFile, change);
  }

  /** In a database of its own. */
  public OursSide(String database, Path connectorFile) {
    this(database, connectorFile, packaged -> packaged);
  }

  /** With a database and a changed connector. */
  public OursSide(String database, Path connectorFile, UnaryOperator<ConnectorFile> change) {
    super(database, OutboxMode.TRANSIENT);
    this.connectorFile = connectorFile;
    this.change = change;
  }

  @Override
  public void reset(PostgresServer postgres) throws SQLException {
    try (Connection connection = postgres.dataSource(database()).getConnection();
        Statement statement = connection.createStatement()) {
      // The previous run's slot was dropped, and its connector may have been of the other class.
      statement.execute("SELECT outbox_set_relay('unknown')");
      forgetDataFiles(statement);
      apply(SchemaScripts.ADMIN, connection);
    }
  }

  /** Prepares the installation for a new slot. */
  void forgetDataFiles(Statement statement) throws SQLException {}

  /** Adds outboxes without events to the slot. */
  public void addIdleOutboxes(PostgresServer postgres, int count) throws SQLException {
    try (Connection connection = postgres.dataSource(database()).getConnection();
        Statement statement = connection.createStatement()) {
      for (int i = 0; i < count; i++) {
        statement.execute(
            "SELECT outbox_create('public', 'idle_%1$d', slot_name, publication_name), set_config('outbox.table_name', 'idle_%1$d', false) FROM outbox_registry WHERE outbox_table = 'outbox'::regclass"
                .formatted(i));
        apply(SchemaScripts.ADMIN, connection);
      }
    }
  }

  /** Returns the query for whether the relay has deleted or marked all rows. */
  String settledQuery() {
    return IS_SETTLED;
  }

  @Override
  public long awaitDeletes(PostgresServer postgres) throws SQLException {
    long asked = System.nanoTime();
    long deadline = asked + TIMEOUT.toNanos();
    try (Connection connection = postgres.dataSource(database()).getConnection()) {
      while (!Queries.one(connection, settledQuery(), row -> row.getBoolean(1))) {
        if (asked - deadline > 0) {
          throw new IllegalStateException("Expected an empty outbox, found pending rows");
        }
        Moment.await(System.nanoTime() + CHECK.toNanos());
        asked = System.nanoTime();
      }
    }
    return asked;
  }

  @Override
  public ConnectorFile connector() throws Exception {
    return change
        .apply(ConnectorFile.read(connectorFile).onOneBroker())
        .with("database.dbname", database());
  }

  @Override
  public String eventStatements() {
    return """
    INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, transient)
    VALUES (outbox_uuidv7(), new_type, new_key, new_event_type, new_payload, new_headers, is_transient);
    """;
  }

  @Override
  public String slot() {
    return "outbox";
  }

  @Override
  public String tables() {
    return "outbox";
  }
}
