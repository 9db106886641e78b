package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the SQL and the migrator conclude from a user's object that has one of our names. */
@Tag("extended")
class ForeignNamesIT {

  @Test
  void should_see_no_installation_in_a_hand_written_inbox_or_in_copied_tables() throws Exception {
    try (TestDatabase database = TestDatabase.withOutbox(19)) {
      database.run(
          "CREATE TABLE inbox (consumer text, message_id uuid, received_at timestamptz)",
          "CREATE TABLE inbox_record (id int)",
          "CREATE FUNCTION inbox_prune() RETURNS int RETURN 1",
          "CREATE SCHEMA backup; CREATE TABLE backup.outbox_registry AS TABLE outbox_registry");

      assertThat(SchemaMigrator.versions(database.admin(), SchemaScripts.INBOX)).isEmpty();
      assertThat(SchemaMigrator.versions(database.admin(), SchemaScripts.OUTBOX))
          .containsOnlyKeys("public");
    }
  }

  @Test
  void should_refuse_to_make_the_calls_of_a_function_ambiguous() throws Exception {
    try (TestDatabase database = TestDatabase.empty(19)) {
      database.run(
          "CREATE FUNCTION outbox_cleanup(age interval) RETURNS int RETURN 7",
          "CREATE FUNCTION outbox_regenerate() RETURNS int RETURN 7",
          "CREATE FUNCTION outbox_cleanup() RETURNS int RETURN 7");
      Catalog before = Catalog.of(database);

      assertThatThrownBy(() -> migrate(database))
          .hasMessageContaining(
              "your public.outbox_cleanup(interval), public.outbox_regenerate() would");
      assertThat(Catalog.of(database).differences(before)).isEmpty();
    }
  }

  @Test
  void should_keep_an_overload_when_it_removes_leftovers() throws Exception {
    try (TestDatabase database = TestDatabase.withOutbox(19)) {
      database.run("CREATE FUNCTION outbox_cleanup() RETURNS int RETURN 7");
      database.run(
          database
              .texts(
                  "SELECT 'DROP TABLE ' || string_agg(tablename, ', ') || ' CASCADE' FROM pg_tables WHERE schemaname = 'public'")
              .get(0));

      assertThat(migrate(database).from()).isZero();
      assertThat(database.texts("SELECT outbox_cleanup()")).containsExactly("7");
    }
  }

  @Test
  void should_not_take_a_table_for_that_of_the_parked_events() throws Exception {
    try (TestDatabase database = TestDatabase.withOutbox(19)) {
      database.run(
          "CREATE TABLE cars_parked (event_id uuid)", "SELECT outbox_create('public', 'cars')");
      assertThatThrownBy(() -> database.run("SELECT outbox_create_polling('cars')"))
          .hasMessageContaining("is not a table of parked events");

      SchemaScripts.ROLES.apply(database.admin());
      database.run("SET outbox.table_name = cars");
      SchemaScripts.ROLES.apply(database.admin());

      assertThat(
              database.texts(
                  "SELECT tableowner = current_user FROM pg_tables WHERE tablename = 'cars_parked'"))
          .containsExactly("t");
    }
  }

  @Test
  void should_neither_drop_nor_trust_a_trigger_because_of_its_name() throws Exception {
    try (TestDatabase database = TestDatabase.withOutbox(19)) {
      database.run(
          "CREATE FUNCTION mine() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'",
          "CREATE TRIGGER outbox_notify AFTER INSERT ON outbox EXECUTE FUNCTION mine()",
          "CREATE TRIGGER outbox_forward AFTER INSERT ON outbox EXECUTE FUNCTION mine()",
          "SELECT outbox_append('order', '1', 'Placed', '{}')",
          "UPDATE outbox SET published_at = now() - interval '2 days'",
          "SELECT outbox_notify(false)");

      assertThat(database.texts("SELECT tgname FROM pg_trigger WHERE tgfoid = 'mine'::regproc"))
          .hasSize(2);
      assertThat(database.texts("SELECT outbox_is_forwarded('outbox'), outbox_cleanup('1 day')"))
          .containsExactly("f|1");
    }
  }

  @Test
  void should_not_guess_which_overload_is_ours_before_the_schema_has_an_inventory()
      throws Exception {
    try (TestDatabase database = TestDatabase.empty(19)) {
      for (SchemaScripts.Script script : SchemaScripts.OUTBOX.scripts().subList(0, 4)) {
        database.run(script.text());
      }
      database.run(
          "CREATE FUNCTION outbox_cleanup() RETURNS int RETURN 7",
          "CREATE FUNCTION outbox_marks() RETURNS int RETURN 7",
          "CREATE FUNCTION outbox_mine() RETURNS int RETURN 7");
      assertThatThrownBy(() -> SchemaScripts.ROLES.apply(database.admin()))
          .hasMessageContaining("public.outbox_cleanup() is its own");

      database.run("DROP FUNCTION outbox_cleanup()");
      SchemaScripts.ROLES.apply(database.admin());

      assertThat(
              database.texts(
                  "SELECT proname FROM pg_proc WHERE proname ~ '^outbox' AND proowner <> 'outbox_owner'::regrole"))
          .containsExactlyInAnyOrder("outbox_marks", "outbox_mine");
    }
  }

  @Test
  void should_recognize_our_objects_when_the_server_quotes_all_identifiers() throws Exception {
    try (TestDatabase database = TestDatabase.withOutbox(19)) {
      database.run("SET quote_all_identifiers = on");

      assertThat(SchemaMigrator.versions(database.admin(), SchemaScripts.OUTBOX))
          .containsEntry("public", SchemaScripts.OUTBOX.scripts().size());
      assertThat(
              database.texts(
                  "SELECT name FROM outbox_installed_objects() WHERE num_nonnulls(relation, routine) <> 1"))
          .isEmpty();
    }
  }

  @Test
  void should_create_the_slot_beside_a_function_with_our_name_in_another_schema() throws Exception {
    try (TestDatabase database = TestDatabase.withOutbox(19)) {
      database.run(
          "CREATE SCHEMA mine; CREATE FUNCTION mine.outbox_use_slots(outbox regclass) RETURNS int RETURN 1 / 0");

      SchemaScripts.ADMIN.apply(database.admin());

      assertThat(database.texts("SELECT slot_name FROM pg_replication_slots"))
          .containsExactly("outbox");
    }
  }

  @Test
  void should_not_advise_changing_a_publication_of_other_tables() throws Exception {
    try (TestDatabase database = TestDatabase.withOutbox(19)) {
      database.run(
          "CREATE TABLE orders (id int PRIMARY KEY); CREATE PUBLICATION outbox FOR TABLE orders");

      assertThatThrownBy(() -> SchemaScripts.ADMIN.apply(database.admin()))
          .hasMessageContaining("Register another name");
    }
  }

  private static SchemaMigrator.Result migrate(TestDatabase database) throws SQLException {
    return SchemaMigrator.migrate(
        database.server().dataSource(database.name()), SchemaScripts.OUTBOX, null);
  }
}
