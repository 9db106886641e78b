package org.outboxconnect.demo;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.OptionalInt;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;

/** The shop's database with the full installation: the shipped schema, applied as a team would. */
final class FullInstallationDatabase extends PostgresDemoDatabase {

  private static final List<String> INBOX_GRANTS =
      List.of(
          "GRANT USAGE ON SCHEMA outbox_connect TO " + CONSUMER,
          "GRANT SELECT, INSERT ON outbox_connect.inbox TO " + CONSUMER,
          "GRANT SELECT, INSERT, UPDATE, DELETE ON outbox_connect.inbox_progress, outbox_connect.inbox_attempt, outbox_connect.inbox_parked TO "
              + CONSUMER);

  private FullInstallationDatabase(PostgresServer server, String password, RelayKind relay) {
    super(server, password, relay);
  }

  /**
   * Creates roles, database, schema, and what the relay needs of a DBA, in this order.
   *
   * @param password of every role
   */
  static DemoDatabase create(PostgresServer server, String password, RelayKind relay)
      throws SQLException {
    FullInstallationDatabase database = new FullInstallationDatabase(server, password, relay);
    database.createDatabase();
    try (Connection owner = database.connect(OWNER)) {
      execute(owner, "CREATE SCHEMA outbox_connect; SET search_path = outbox_connect");
      SchemaScripts.OUTBOX.apply(owner);
      SchemaScripts.INBOX.apply(owner);
    }
    try (Connection superuser = database.connectAsSuperuser()) {
      relay.admin().apply(superuser);
      database.createLogin(superuser, SERVICE, "IN ROLE outbox_writer");
      database.createLogin(superuser, CONSUMER, "");
      database.createLogin(superuser, CONNECTOR, relay.attributes());
    }
    try (Connection owner = database.connect(OWNER)) {
      createShopTables(owner);
      for (String statement : INBOX_GRANTS) {
        execute(owner, statement);
      }
    }
    return database;
  }

  @Override
  String outboxTable() {
    return "outbox_connect.outbox";
  }

  @Override
  boolean isSettled() {
    return query("SELECT count(*) FROM outbox_connect.outbox WHERE published_at IS NULL") == 0;
  }

  @Override
  OptionalInt taskInRole(String role) {
    long task =
        query(
            "SELECT coalesce(min(split_part(application_name, ' ', 2)), '-1') FROM pg_stat_activity WHERE application_name LIKE 'outbox-%s %%'"
                .formatted(role));
    return task < 0 ? OptionalInt.empty() : OptionalInt.of((int) task);
  }

  @Override
  Inbox inbox() {
    return super.inbox().inSchema("outbox_connect");
  }
}
