package org.outboxconnect.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.UrlDataSource;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storeadmin.internal.Installable;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import org.outboxconnect.storeadmin.internal.StoreAdminException;
import org.outboxconnect.storeadmin.internal.StoreUrl;
import org.outboxconnect.testing.RequiredTool;

/** Installations and upgrades on each database. */
@Tag("extended")
@Timeout(180)
class SqlMigratorIT {

  @Nested
  class OnH2 extends OnAnyDatabase {
    @AutoClose
    private static final SqlDatabaseServer SERVER = SqlDatabaseServer.start(SqlProduct.H2);

    OnH2() throws SQLException {
      super(SERVER);
    }
  }

  @Nested
  class OnSqlite extends OnAnyDatabase {
    @AutoClose
    private static final SqlDatabaseServer SERVER = SqlDatabaseServer.start(SqlProduct.SQLITE);

    OnSqlite() throws SQLException {
      super(SERVER);
    }
  }

  @Nested
  @RequiredTool("mysqld")
  class OnMySql extends OnAnyDatabase {
    @AutoClose
    private static final SqlDatabaseServer SERVER = SqlDatabaseServer.start(SqlProduct.MYSQL);

    OnMySql() throws SQLException {
      super(SERVER);
    }
  }

  @Nested
  @RequiredTool("mariadbd")
  class OnMariaDb extends OnAnyDatabase {
    @AutoClose
    private static final SqlDatabaseServer SERVER = SqlDatabaseServer.start(SqlProduct.MARIADB);

    OnMariaDb() throws SQLException {
      super(SERVER);
    }
  }

  abstract static class OnAnyDatabase {

    @AutoClose("shutdownNow")
    private final ExecutorService threads = Executors.newCachedThreadPool();

    @AutoClose private final Connection connection;
    @AutoClose private final StoreAdmin admin;
    private final DataSource source;
    private final Sql sql;
    private final boolean isSqlite;

    OnAnyDatabase(SqlDatabaseServer server) throws SQLException {
      String name = "test_" + System.nanoTime();
      server.createDatabase(name);
      StoreUrl url =
          new StoreUrl(server.jdbcUrl(name), SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD);
      source = new UrlDataSource(url);
      SqlMigrator.migrateOutbox(source, "outbox");
      connection = source.getConnection();
      sql = Sql.of(connection).orElseThrow();
      admin = StoreAdmin.of(url, Duration.ofSeconds(90));
      isSqlite = server.product() == SqlProduct.SQLITE;
    }

    @Test
    void should_upgrade_version_1_resume_and_repair_only_what_can_be_derived() throws Exception {
      String id = UUID.randomUUID().toString();
      sql.update(
          "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES (?, 'order', 'a', 'A', '1')",
          id);
      String downgrade = "UPDATE outbox_schema_version SET version = 1";
      sql.update("DROP INDEX outbox_lane" + (isSqlite ? "" : " ON outbox"));
      sql.update("ALTER TABLE outbox DROP COLUMN lane");
      sql.update("ALTER TABLE outbox DROP COLUMN held");
      sql.update("DROP TABLE outbox_replays");
      sql.update(downgrade);

      assertThat(SqlMigrator.migrateOutbox(source, "outbox")).isOne();
      sql.update(downgrade); // as after an interruption between the DDL and the new version
      assertThat(SqlMigrator.migrateOutbox(source, "outbox")).isOne();
      assertThat(admin.outbox("outbox").installation()).isEmpty();
      assertThat(sql.number("SELECT 1 FROM outbox_replays")).isEmpty();

      sql.update("ALTER TABLE outbox DROP COLUMN headers");
      SqlMigrator.migrateOutbox(source, "outbox");
      List<String> ids =
          sql.query("SELECT id FROM outbox WHERE headers IS NULL", row -> row.getString(1));
      assertThat(ids).containsExactly(id);

      sql.update("ALTER TABLE outbox DROP COLUMN event_type");
      assertThatThrownBy(() -> SqlMigrator.migrateOutbox(source, "outbox"))
          .hasMessageContaining("has lost its column event_type");
    }

    @Test
    void should_migrate_concurrently_resume_and_leave_a_foreign_table_alone() throws Exception {
      SqlMigrator.migrateInbox(source, null);
      sql.update("CREATE TABLE effect (seq BIGINT, what VARCHAR(100))");
      CyclicBarrier together = new CyclicBarrier(4);
      Callable<Integer> migrate =
          () -> {
            together.await();
            return SqlMigrator.migrateOutbox(source, "Billing");
          };
      for (Future<Integer> each : threads.invokeAll(Collections.nCopies(4, migrate))) {
        each.get();
      }
      // As after a crash.
      sql.update("DROP TABLE Billing");
      sql.update("DELETE FROM outbox_schema_version WHERE table_name = 'Billing'");

      assertThat(SqlMigrator.migrateOutbox(source, "Billing")).isZero();
      assertThat(SqlMigrator.migrateOutbox(source, "Billing")).isEqualTo(SqlMigrator.VERSION);
      assertThatThrownBy(() -> SqlMigrator.migrateOutbox(source, "effect"))
          .hasMessageContaining("Nothing was changed");
      assertThatThrownBy(() -> SqlMigrator.migrateOutbox(source, "billing"))
          .hasMessageContaining("differs only in case");
      assertThatThrownBy(() -> SqlMigrator.migrateOutbox(source, "Inbox"))
          .hasMessageContaining("cannot be named");
      assertThat(admin.outboxes()).containsExactly("Billing", "outbox");
      assertThat(admin.check()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
        strings = {
          "outbox",
          "outbox_parked",
          "outbox_relay",
          "outbox_bucket",
          "outbox_state",
          "outbox_replays",
          "outbox_schema_version",
          "inbox",
          "inbox_progress",
          "inbox_attempt",
          "inbox_parked"
        })
    void should_refuse_and_drop_nothing_when_the_application_has_the_name(String name)
        throws SQLException {
      Installable part = name.startsWith("inbox") ? admin.inbox() : admin.outbox("outbox");
      part.installation().ifPresent(change -> change.action().run());
      sql.update("CREATE TABLE same_columns AS SELECT * FROM " + name + " WHERE 1 = 0");
      part.removal().orElseThrow().action().run();

      sql.update("CREATE VIEW " + name + " AS SELECT * FROM same_columns");
      assertRefused(part, name);
      assertThat(part.removal()).isEmpty();

      sql.update("DROP VIEW " + name);
      sql.update("CREATE TABLE " + name + " (id INTEGER, note VARCHAR(10))");
      assertRefused(part, name);
      assertThat(part.removal()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"TIMESTAMP", "BIGINT"})
    void should_not_take_over_an_inbox_when_it_has_our_column_names(String type)
        throws SQLException {
      createInboxOfApplication(type);

      assertThat(admin.inbox().removal()).isEmpty();
      assertRefused(admin.inbox(), "inbox");
    }

    @Test
    void should_not_list_the_topics_of_an_idempotent_listener() throws SQLException {
      SqlMigrator.migrateInbox(source, null);
      sql.update(
          "INSERT INTO inbox_progress VALUES ('consumer', 't', 0, 1, 1, 7, 0), ('listener', 't', 0, 1, 1, 0, 0)");

      assertThat(admin.inbox().topics()).containsOnlyKeys("consumer");
    }

    @Test
    void should_keep_a_table_when_it_has_replaced_one_of_ours() throws SQLException {
      SqlMigrator.migrateInbox(source, null);
      sql.update("DROP TABLE inbox");
      createInboxOfApplication("TIMESTAMP");
      sql.update("DROP TABLE outbox_replays");
      sql.update("CREATE TABLE outbox_replays (id INTEGER, note VARCHAR(10))");

      assertRefused(admin.inbox(), "inbox");
      assertRefused(admin.outbox("outbox"), "outbox_replays");
      admin.inbox().removal().orElseThrow().action().run();
      admin.outbox("outbox").removal().orElseThrow().action().run();
      assertThat(sql.number("SELECT count(*) FROM inbox, outbox_replays")).contains(0L);
    }

    @Test
    void should_resume_and_name_each_dropped_table_when_a_column_was_added() throws SQLException {
      sql.update("ALTER TABLE outbox ADD tenant VARCHAR(10)");
      sql.update("ALTER TABLE outbox_parked ADD tenant VARCHAR(10)");
      sql.update("DELETE FROM outbox_schema_version");

      assertThat(SqlMigrator.migrateOutbox(source, "outbox")).isZero();
      SqlMigrator.migrateOutbox(source, "billing");
      assertThat(admin.outbox("outbox").removal().orElseThrow().description())
          .isEqualTo(
              "Drop the tables of outbox: outbox_parked, outbox_relay, outbox_bucket, outbox_state, outbox, outbox_replays, outbox_schema_version (unless another outbox or the inbox remains)");
    }

    @Test
    void should_delete_no_rows_when_the_cleaned_table_is_not_an_outbox() throws SQLException {
      sql.update("CREATE TABLE posts (position BIGINT PRIMARY KEY, published_at BIGINT)");
      sql.update("INSERT INTO posts VALUES (1, 1)");

      assertThatThrownBy(() -> admin.outbox("posts").cleanUp(Duration.ZERO))
          .isInstanceOf(StoreAdminException.class);
      assertThat(sql.number("SELECT count(*) FROM posts")).contains(1L);
    }

    private void createInboxOfApplication(String timeType) throws SQLException {
      sql.update(
          "CREATE TABLE inbox (consumer VARCHAR(50), message_id VARCHAR(36), received_at %s)"
              .formatted(timeType));
    }

    private static void assertRefused(Installable part, String name) {
      assertThatThrownBy(part::installation)
          .hasMessageContainingAll("Table " + name + " exists", "Nothing was changed", "[Hint: ");
    }
  }
}
