package org.outboxconnect.bench.pipeline;

import java.nio.file.Path;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.outboxconnect.bench.event.TracedEvent;
import org.outboxconnect.bench.relay.SlotSide;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;

/**
 * Plain Debezium with the table of its outbox guide, an insert and a delete per event, an
 * insert-only publication and {@code debezium-tuned.json}, in which each setting gives its reason.
 */
final class StockSide implements SlotSide {

  /**
   * An insert and its delete, one event after the other: the WAL is that of a service, and a
   * backlog of a million takes no two million round trips.
   */
  private static final String WRITE_PAIRS =
      """
      CREATE FUNCTION write_pairs(aggregate_types text[], aggregate_ids text[], type text,
                                  payloads text[]) RETURNS void LANGUAGE plpgsql AS $$
      DECLARE
        new_id uuid;
      BEGIN
        FOR i IN 1 .. cardinality(payloads) LOOP
          new_id := gen_random_uuid();
          INSERT INTO outboxevent
            VALUES (new_id, aggregate_types[i], aggregate_ids[i], type, payloads[i]::jsonb);
          DELETE FROM outboxevent WHERE id = new_id;
        END LOOP;
      END $$
      """;

  private final String database;
  private final Path connectorFile;
  private final UnaryOperator<ConnectorFile> change;

  StockSide(String database, Path connectorFile, UnaryOperator<ConnectorFile> change) {
    this.database = database;
    this.change = change;
    this.connectorFile = connectorFile;
  }

  @Override
  public void install(PostgresServer postgres) throws SQLException {
    postgres.createDatabase(database);
    try (Connection connection = postgres.dataSource(database).getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(
          "CREATE TABLE outboxevent (id uuid PRIMARY KEY, aggregatetype varchar(255) NOT NULL,"
              + " aggregateid varchar(255) NOT NULL, type varchar(255) NOT NULL, payload jsonb)");
      statement.execute(WRITE_PAIRS);
      // With statistics of an empty table, each DELETE would scan the dead rows.
      statement.execute("ALTER DATABASE %s SET enable_seqscan = off".formatted(database));
      statement.execute(
          "CREATE PUBLICATION dbz_publication FOR TABLE outboxevent WITH (publish = 'insert')");
    }
  }

  @Override
  public void reset(PostgresServer postgres) {
    // A run leaves nothing behind but its slot, which clean() drops.
  }

  @Override
  public String database() {
    return database;
  }

  @Override
  public void write(Connection connection, List<TracedEvent> events) throws SQLException {
    if (events.size() == 1) {
      writeAsAService(connection, events.get(0));
      return;
    }
    try (PreparedStatement pairs = connection.prepareStatement("SELECT write_pairs(?, ?, ?, ?)")) {
      pairs.setArray(1, texts(connection, events, TracedEvent::aggregateType));
      pairs.setArray(2, texts(connection, events, TracedEvent::aggregateId));
      pairs.setString(3, TracedEvent.EVENT_TYPE);
      pairs.setArray(4, texts(connection, events, TracedEvent::payload));
      pairs.execute();
    }
  }

  private static void writeAsAService(Connection connection, TracedEvent event)
      throws SQLException {
    UUID id = UUID.randomUUID();
    try (PreparedStatement insert =
            connection.prepareStatement("INSERT INTO outboxevent VALUES (?, ?, ?, ?, ?::jsonb)");
        PreparedStatement delete =
            connection.prepareStatement("DELETE FROM outboxevent WHERE id = ?")) {
      insert.setObject(1, id);
      insert.setString(2, event.aggregateType());
      insert.setString(3, event.aggregateId());
      insert.setString(4, TracedEvent.EVENT_TYPE);
      insert.setString(5, event.payload());
      insert.execute();
      delete.setObject(1, id);
      delete.execute();
    }
  }

  private static Array texts(
      Connection connection, List<TracedEvent> events, Function<TracedEvent, String> column)
      throws SQLException {
    return connection.createArrayOf("text", events.stream().map(column).toArray());
  }

  @Override
  public ConnectorFile connector() throws Exception {
    return change.apply(ConnectorFile.read(connectorFile)).with("database.dbname", database);
  }

  @Override
  public String topic(String aggregateType) {
    return "outbox.event." + aggregateType;
  }

  @Override
  public String eventStatements() {
    return """
    INSERT INTO outboxevent VALUES (new_id, new_type, new_key, new_event_type, new_payload);
    DELETE FROM outboxevent WHERE id = new_id;
    """;
  }

  @Override
  public String slot() {
    return "debezium";
  }

  @Override
  public String tables() {
    return "outboxevent";
  }
}
