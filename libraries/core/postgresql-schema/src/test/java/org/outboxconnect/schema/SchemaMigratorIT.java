package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class SchemaMigratorIT {

  @Test
  void should_recognize_each_outbox_version_that_another_tool_has_installed() throws Exception {
    try (TestDatabase database = TestDatabase.empty(19)) {
      database.run("CREATE SCHEMA app", "SET search_path = app");
      int version = 0;
      for (SchemaScripts.Script script : SchemaScripts.OUTBOX.scripts()) {
        database.run(script.text());
        version++;

        assertThat(SchemaMigrator.versions(database.admin(), SchemaScripts.OUTBOX))
            .isEqualTo(Map.of("app", version));
      }
    }
  }

  @Test
  void should_continue_from_each_inbox_version_that_another_tool_has_installed() throws Exception {
    migrateFromEachVersion(SchemaScripts.INBOX);
  }

  @Test
  @Tag("soak")
  void should_continue_from_each_outbox_version_that_another_tool_has_installed() throws Exception {
    migrateFromEachVersion(SchemaScripts.OUTBOX);
  }

  private static void migrateFromEachVersion(SchemaScripts scripts) throws Exception {
    int latest = scripts.scripts().size();
    for (int version = 0; version <= latest; version++) {
      // A session gets slower with every function that it has run.
      try (TestDatabase database = TestDatabase.empty(19)) {
        database.run("CREATE SCHEMA v" + version, "SET search_path = v" + version);
        for (SchemaScripts.Script script : scripts.scripts().subList(0, version)) {
          database.run(script.text());
        }

        assertThat(SchemaMigrator.migrate(dataSource(database), scripts, "v" + version))
            .isEqualTo(new SchemaMigrator.Result(version, latest));
      }
    }
  }

  @Test
  void should_install_at_most_260_routines_and_24_tables() throws Exception {
    try (TestDatabase database = TestDatabase.withOutbox(19)) {
      assertThat(
              database.texts(
                  "SELECT name FROM outbox_installed_objects() WHERE routine IS NOT NULL"))
          .hasSizeBetween(1, 260);
      assertThat(database.texts("SELECT tablename FROM pg_tables WHERE schemaname = 'public'"))
          .hasSizeBetween(1, 24);
    }
  }

  @Test
  void should_migrate_once_when_instances_start_together() throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    try (TestDatabase database = TestDatabase.empty(19)) {
      Callable<Integer> start =
          () ->
              SchemaMigrator.migrate(dataSource(database), SchemaScripts.OUTBOX, "My \"shop\"")
                  .from();

      assertThat(threads.invokeAll(List.of(start, start, start)))
          .extracting(Future::get)
          .containsOnlyOnce(0);
    } finally {
      threads.shutdown();
    }
  }

  @Test
  void should_change_nothing_when_the_application_has_a_table_of_that_name() throws Exception {
    try (TestDatabase database = TestDatabase.empty(19)) {
      database.run("CREATE TABLE inbox_attempt (id int)");

      assertThatThrownBy(
              () -> SchemaMigrator.migrate(dataSource(database), SchemaScripts.INBOX, null))
          .hasMessageContaining("your table inbox_attempt");
      assertThat(database.texts("SELECT tablename FROM pg_tables WHERE schemaname = 'public'"))
          .containsExactly("inbox_attempt");
    }
  }

  @Test
  void should_run_the_follow_up_of_every_version_in_a_first_installation() throws Exception {
    try (TestDatabase database = TestDatabase.empty(19)) {
      database.run("CREATE TABLE history (version int)");

      int latest =
          SchemaMigrator.migrate(
                  dataSource(database),
                  SchemaScripts.INBOX,
                  null,
                  "INSERT INTO history VALUES (%d)"::formatted)
              .to();

      assertThat(database.texts("TABLE history"))
          .isEqualTo(database.texts("SELECT generate_series(1, " + latest + ")"));
    }
  }

  private static DataSource dataSource(TestDatabase database) {
    return database.server().dataSource(database.name());
  }
}
