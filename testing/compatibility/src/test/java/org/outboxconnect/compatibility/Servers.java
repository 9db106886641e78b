package org.outboxconnect.compatibility;

import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/**
 * The servers that all tests of a JVM share, one test at a time. Each starts on first use and ends
 * with the JVM. A test calls {@link #clear()} when it is done.
 */
final class Servers {

  static final WorkFolder FOLDER = WorkFolder.create();

  private static final String OBJECT_IN_USE = "55006";

  private static PostgresServer postgres;
  private static KafkaBroker broker;

  private Servers() {}

  static synchronized PostgresServer postgres() {
    if (postgres == null) {
      // Off is the default for users, and an upgrade must keep the released roles with it.
      postgres = PostgresServer.builder().setting("outbox.shared_roles", "off").start(FOLDER);
    }
    return postgres;
  }

  static synchronized KafkaBroker broker() {
    if (broker == null) {
      broker = KafkaBroker.start(FOLDER);
    }
    return broker;
  }

  static String kafka() {
    return broker().bootstrapServers();
  }

  /** Points psql or outboxctl at a database, as the superuser. */
  static Map<String, String> environment(String database) {
    PostgresServer server = postgres();
    return Map.of(
        "PGHOST", server.host(),
        "PGPORT", String.valueOf(server.port()),
        "PGDATABASE", database,
        "PGUSER", server.user(),
        "PGPASSWORD", server.password());
  }

  static Admin kafkaAdmin() {
    return Admin.create(Map.of("bootstrap.servers", kafka()));
  }

  /** Keeps the logs in target/stack-logs, and deletes connectors, databases, roles and topics. */
  static synchronized void clear() throws Exception {
    Path logs = Current.path("testing/compatibility/target/stack-logs");
    FOLDER.copyLogsTo(logs);
    Worker.clearAll(logs);
    if (postgres != null) {
      clearPostgres();
    }
    if (broker != null) {
      clearKafka();
    }
  }

  static void awaitIdleSlots() {
    Database admin = new Database(postgres().dataSource());
    await("idle slots")
        .atMost(UpgradeIT.TIMEOUT)
        .until(() -> admin.column("SELECT 1 FROM pg_replication_slots WHERE active").isEmpty());
  }

  private static void clearPostgres() throws SQLException {
    Database admin = new Database(postgres.dataSource());
    for (String database :
        admin.column(
            "SELECT datname FROM pg_database WHERE NOT datistemplate AND datname <> current_database()")) {
      // A task that was still starting when its connector was deleted can take the slot again.
      await("the removal of " + database + " and its slots")
          .atMost(UpgradeIT.TIMEOUT)
          .ignoreExceptionsMatching(
              e -> e instanceof SQLException sql && OBJECT_IN_USE.equals(sql.getSQLState()))
          .untilAsserted(() -> admin.execute("DROP DATABASE %s WITH (FORCE)".formatted(database)));
    }
    for (String role :
        admin.column(
            "SELECT oid::regrole FROM pg_roles WHERE rolname <> current_user AND rolname !~ '^pg_'")) {
      admin.execute("DROP ROLE " + role);
    }
  }

  private static void clearKafka() throws Exception {
    try (Admin admin = kafkaAdmin()) {
      List<String> topics =
          admin.listTopics().names().get().stream()
              .filter(topic -> !topic.startsWith("connect-"))
              .toList();
      admin.deleteTopics(topics).all().get();
      await("the deletion of " + topics)
          .atMost(UpgradeIT.TIMEOUT)
          .until(() -> Collections.disjoint(admin.listTopics().names().get(), topics));
    }
  }
}
