package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

/** One function checks the rules, and no row that a relay could send escapes it. */
@Tag("extended")
@PostgresVersions
class MergedRulesIT extends DatabasePerTest {

  private static final int MERGE = 22;
  private static final String BLANK = "outbox_event_type_not_blank";
  private static final String MERGED =
      "SELECT conrelid::regclass::text, convalidated FROM pg_constraint WHERE conname = 'merged_event_rules' AND coninhcount = 0 ORDER BY 1";
  private static final String INSERT =
      "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, created_at, published_at) VALUES (gen_random_uuid(), 'a', 'a', '%s', '1', '2020-01-01', %s)";

  @Test
  void should_skip_only_a_declared_mark_and_check_its_row_when_it_is_unmarked() throws Exception {
    for (String time : List.of("NULL", "now()", "clock_timestamp()", "'infinity'")) {
      assertRefused(database.admin(), INSERT.formatted(" ", time), BLANK);
    }
    database.run(INSERT.formatted("a", "NULL"), "SET outbox.marking = on");
    assertRefused(database.admin(), INSERT.formatted(" ", "now()"), BLANK);

    database.run("UPDATE outbox SET published_at = clock_timestamp(), event_type = ' '");

    assertRefused(database.admin(), "UPDATE outbox SET published_at = NULL", BLANK);
  }

  @Test
  void should_not_let_an_inserter_declare_a_mark() throws Exception {
    SchemaScripts.ROLES.apply(database.admin());
    try (Connection inserter = database.connectAs("outbox_inserter")) {
      Sql.run(inserter, "SET outbox.marking = on");
      assertRefused(inserter, INSERT.formatted(" ", "'infinity'"), BLANK);
    }
  }

  @Test
  void should_merge_again_when_the_merged_constraint_is_dropped() throws Exception {
    SchemaScripts.ADMIN.apply(database.admin());

    database.run("ALTER TABLE outbox DROP CONSTRAINT merged_event_rules");
    database.run("SELECT outbox_merge_constraints()");

    assertRefused(database.admin(), INSERT.formatted(" ", "NULL"), BLANK);
  }

  @Test
  void should_keep_a_rule_whose_constraint_is_renamed() throws Exception {
    SchemaScripts.ADMIN.apply(database.admin());
    database.run("ALTER TABLE outbox RENAME CONSTRAINT %s TO ck_type".formatted(BLANK));

    assertRefused(database.admin(), INSERT.formatted(" ", "NULL"), BLANK);
    assertRefused(database.admin(), "SELECT outbox_write('a', 'a', ' ', '1'::jsonb)", BLANK);
  }

  @Test
  void should_replicate_a_row_whose_rule_the_owner_has_dropped() throws Exception {
    String drop = "ALTER TABLE outbox DROP CONSTRAINT " + BLANK;
    database.run(
        drop,
        "CREATE PUBLICATION copy FOR TABLE outbox",
        "SELECT pg_create_logical_replication_slot('copy', 'pgoutput')",
        INSERT.formatted(" ", "NULL"));
    var server = database.server();
    try (TestDatabase subscriber = TestDatabase.withOutbox(major)) {
      subscriber.run(
          drop,
          "CREATE SUBSCRIPTION copy CONNECTION 'postgres://%s:%s@%s:%d/%s' PUBLICATION copy WITH (create_slot = false, copy_data = false)"
              .formatted(
                  server.user(), server.password(), server.host(), server.port(), database.name()));
      try {
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> subscriber.texts("SELECT event_type FROM outbox").contains(" "));
      } finally {
        subscriber.run("DROP SUBSCRIPTION copy");
      }
    }
  }

  @Test
  void should_follow_a_script_that_replaces_or_drops_one_constraint() throws Exception {
    String append = "SELECT outbox_append('a', '%s', ' ', to_jsonb(repeat('x', %d)))";
    database.run(
        "ALTER TABLE outbox DROP CONSTRAINT " + BLANK,
        "ALTER TABLE outbox DROP CONSTRAINT outbox_payload_size, ADD CONSTRAINT outbox_payload_size CHECK (octet_length(payload::text) <= 950000)",
        append.formatted("a", 940_000));

    assertRefused(database.admin(), append.formatted("a", 960_000), "outbox_payload_size");
    assertRefused(database.admin(), append.formatted(" ", 1), "outbox_aggregate_id_not_blank");
  }

  @Test
  void should_merge_unchanged_outboxes_without_a_scan_and_check_an_older_snapshot()
      throws Exception {
    installBeforeTheMerge();
    database.run(
        INSERT.formatted("a", "NULL"),
        "GRANT INSERT ON outbox TO pg_monitor",
        "SELECT outbox_create_partitioned('public', 'daily', 1), outbox_create('public', 'own')",
        "ALTER TABLE own DROP CONSTRAINT outbox_headers_object, ADD CONSTRAINT outbox_headers_object CHECK (headers = '{}')");
    try (Connection writer = database.connectAs("pg_monitor")) {
      Sql.run(writer, "BEGIN ISOLATION LEVEL REPEATABLE READ", "SELECT 1");

      database.run(SchemaScripts.OUTBOX.scripts().get(MERGE).text());
      database.run("REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA public FROM PUBLIC");
      SchemaScripts.ROLES.apply(database.admin());

      Sql.run(writer, INSERT.formatted("a", "NULL"));
      assertRefused(writer, INSERT.formatted(" ", "NULL"), BLANK);
    }
    database.run("SELECT outbox_create('public', 'own'), outbox_create_partitions('daily', 3)");
    database.run("SELECT outbox_create_partitioned('public', 'later', 1)");
    assertThat(database.texts(MERGED))
        .as("no partitioned table is NOT VALID")
        .containsExactly("later|t", "outbox|f");
    assertRefused(database.admin(), "SELECT daily_append('a', 'a', ' ', '1'::jsonb)", BLANK);
  }

  @Test
  void should_finish_the_migration_beside_a_long_transaction_and_merge_later() throws Exception {
    installBeforeTheMerge();
    try (Connection backup = database.connect()) {
      Sql.run(backup, "BEGIN", "SELECT FROM outbox");
      database.run(SchemaScripts.OUTBOX.scripts().get(MERGE).text());
      Sql.run(backup, "COMMIT");
    }
    assertThat(database.texts(MERGED)).isEmpty();
    assertRefused(database.admin(), INSERT.formatted(" ", "NULL"), BLANK);

    database.run("SELECT outbox_merge_constraints()", "SELECT outbox_merge_constraints()");

    assertThat(database.texts(MERGED)).containsExactly("outbox|t");
  }

  @Test
  void should_say_how_to_merge_when_a_long_transaction_has_prevented_it() throws Exception {
    installBeforeTheMerge();
    List<String> warnings = new ArrayList<>();
    try (Connection backup = database.connect()) {
      Sql.run(backup, "BEGIN", "SELECT FROM outbox");
      // Later migrations need the lock too, so the backup ends once the merge has given up.
      String endBackup =
          "SELECT pg_terminate_backend(%d);"
              .formatted(backup.unwrap(PGConnection.class).getBackendPID());
      SchemaMigrator.migrate(
          database.server().dataSource(database.name()),
          SchemaScripts.OUTBOX,
          null,
          version -> version == MERGE + 1 ? endBackup : "",
          warnings::add);
    }

    String command = "SELECT \"public\".outbox_merge_constraints()";
    assertThat(warnings).singleElement().asString().contains(command);
    database.run(command);
    assertThat(database.texts(MERGED)).containsExactly("outbox|t");
  }

  private void installBeforeTheMerge() throws SQLException {
    database.close();
    database = TestDatabase.empty(major);
    for (SchemaScripts.Script script : SchemaScripts.OUTBOX.scripts().subList(0, MERGE)) {
      database.run(script.text());
    }
  }

  private static void assertRefused(Connection connection, String sql, String rule) {
    assertThatThrownBy(() -> Sql.run(connection, sql)).as(sql).hasMessageContaining(rule);
  }
}
