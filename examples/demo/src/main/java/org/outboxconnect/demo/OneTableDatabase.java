package org.outboxconnect.demo;

import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import org.outboxconnect.stack.postgres.PostgresServer;

/** The shop's database with the one-table setup, as docs/guides/one-table.md creates it. */
final class OneTableDatabase extends PostgresDemoDatabase {

  private static final String INBOX =
      """
      CREATE TABLE inbox (
        consumer text, message_id uuid, received_at timestamptz DEFAULT now(),
        PRIMARY KEY (consumer, message_id))\
      """;

  private OneTableDatabase(PostgresServer server, String password) {
    super(server, password, RelayKind.CDC);
  }

  /**
   * Creates the logins, and runs the shipped SQL files.
   *
   * @param password of every role
   */
  static DemoDatabase create(PostgresServer server, String password)
      throws IOException, SQLException {
    String outbox =
        Files.readString(DemoStack.oneTableSql("outbox.sql")).replace("my_service", SERVICE);
    OneTableDatabase database = new OneTableDatabase(server, password);
    database.createDatabase();
    try (Connection superuser = database.connectAsSuperuser()) {
      database.createLogin(superuser, SERVICE, "");
      database.createLogin(superuser, CONSUMER, "");
      database.createLogin(superuser, CONNECTOR, "REPLICATION");
    }
    try (Connection owner = database.connect(OWNER)) {
      createShopTables(owner);
      execute(owner, outbox);
      execute(owner, INBOX);
      execute(owner, "GRANT INSERT, SELECT ON inbox TO " + CONSUMER);
    }
    try (Connection superuser = database.connectAsSuperuser()) {
      execute(superuser, Files.readString(DemoStack.oneTableSql("repair.sql")));
    }
    return database;
  }
}
