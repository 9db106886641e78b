package org.outboxconnect.bench.relay;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;

/** The one-table setup as packaged: its SQL file, its preset and the writer's option for it. */
public final class OneTableSide extends PackagedSide implements SlotSide {

  /**
   * Names the database, the publication, the slot and the topic prefix, which must differ from the
   * other sides'.
   */
  private static final String NAME = "one_table";

  private final Path root;

  /** Reads its files from the repository at this root. */
  public OneTableSide(Path root) {
    super(NAME, OutboxWriter.builder().oneTable().build());
    this.root = root;
  }

  @Override
  public void install(PostgresServer postgres) throws SQLException {
    postgres.createDatabase(NAME);
    try {
      String sql = Files.readString(root.resolve("schema/one-table/outbox.sql"));
      execute(
          postgres,
          "SET outbox.publication_name = '%s'; %s"
              .formatted(NAME, sql.replace("my_service", "CURRENT_USER")));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void reset(PostgresServer postgres) throws SQLException {
    execute(
        postgres, "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(NAME));
  }

  private static void execute(PostgresServer postgres, String sql) throws SQLException {
    try (Connection connection = postgres.dataSource(NAME).getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  @Override
  public ConnectorFile connector() throws Exception {
    return ConnectorFile.read(root.resolve("connector-configs/outbox-one-table.json"))
        .with("database.dbname", NAME)
        .with("publication.name", NAME)
        .with("slot.name", NAME)
        .with("topic.prefix", NAME);
  }

  @Override
  public String eventStatements() {
    return """
    INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, headers)
    VALUES (new_id, new_type, new_key, new_event_type, new_payload, new_headers);
    DELETE FROM outbox WHERE id = new_id;
    """;
  }

  @Override
  public String slot() {
    return NAME;
  }

  @Override
  public String tables() {
    return "outbox";
  }
}
