package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.schema.SchemaScripts.Script;

/** What becomes of {@code <table>_emit}, {@code outbox_mark_published} and the constant columns. */
@Tag("extended")
class ObsoleteFunctionsIT {

  private static final int LAST_WITH_THEM = 38;
  private static final String OBSOLETE =
      "SELECT DISTINCT proname FROM pg_proc WHERE proname ~ '_emit|mark_published' AND proname !~ '^pg_' ORDER BY 1";
  private static final String ADOPTED =
      "CREATE TABLE events (id uuid PRIMARY KEY, aggregatetype text, aggregateid text, type text, payload jsonb)";

  private TestDatabase database;

  @AfterEach
  void close() throws SQLException {
    database.close();
  }

  @Test
  void should_create_none_in_a_new_installation() throws SQLException {
    database = TestDatabase.empty(18);
    SchemaScripts.OUTBOX.apply(database.admin());
    SchemaScripts.ROLES.apply(database.admin());
    database.run(
        "SELECT outbox_create_partitioned('public', 'daily', 1), outbox_allow_untyped()",
        ADOPTED,
        "CALL outbox_adopt('events', send_unpublished => true)");

    assertThat(database.texts(OBSOLETE)).isEmpty();
  }

  @Test
  void should_keep_them_working_after_the_migrations_and_a_change_of_relay() throws SQLException {
    installRelease("SELECT outbox_create_partitioned('public', 'daily', 1)");
    migrate();

    database.run("SELECT outbox_set_relay('polling')");
    Event.numbered(database.admin(), "outbox_emit", 1);
    database.run("SELECT outbox_set_relay('cdc'), outbox_allow_binary(), outbox_regenerate()");
    Event.numbered(database.admin(), "outbox_emit", 2);
    database.run("SELECT outbox_emit_tombstone('order', '1', 'Deleted')");
    Event event = anEvent().withId(UUID.randomUUID());
    Event.call(database.admin(), "daily_emit", event, event);

    assertThat(database.texts("SELECT payload, transient IS TRUE FROM outbox ORDER BY position"))
        .containsExactly("1|f", "2|t", "null|t");
    assertThat(database.texts("SELECT id FROM daily")).hasSize(2);
    assertThat(database.texts("SELECT outbox_mark_published()")).containsExactly("0");
  }

  @Test
  void should_drop_only_ours_and_keep_the_trigger_of_an_adopted_table() throws SQLException {
    installRelease(
        "SELECT outbox_create_partitioned('public', 'daily', 1), outbox_allow_untyped()",
        ADOPTED,
        "CALL outbox_adopt('events', send_unpublished => true)");
    migrate();
    database.run("CREATE FUNCTION outbox_emit_bytes() RETURNS integer RETURN 7");
    assertThat(database.texts(OBSOLETE)).contains("events_emit", "daily_emit_to");

    assertThat(dropFunctions()).isEmpty();

    database.run(
        "SELECT outbox_regenerate()",
        "INSERT INTO events VALUES (gen_random_uuid(), 'order', '1', 'Placed', '1')");
    assertThat(database.texts(OBSOLETE)).containsExactly("outbox_emit_bytes");
    assertThat(database.texts("SELECT outbox_emit_bytes(), payload FROM outbox"))
        .containsExactly("7|1");
  }

  @Test
  void should_keep_those_that_an_object_of_the_user_needs() throws SQLException {
    installRelease(
        "CREATE VIEW marked AS SELECT outbox_mark_published()",
        "CREATE TABLE orders (id integer)",
        """
        CREATE FUNCTION announce() RETURNS trigger LANGUAGE plpgsql
        AS $$ BEGIN PERFORM public."outbox_emit" ('order', NEW.id, 'Placed', '1'); RETURN NULL; END $$
        """,
        """
        CREATE FUNCTION dynamic() RETURNS void LANGUAGE plpgsql
        AS $$ BEGIN EXECUTE format('SELECT %I(1)', 'outbox_emit'); END $$
        """,
        "CREATE TRIGGER announce AFTER INSERT ON orders FOR EACH ROW EXECUTE FUNCTION announce()");
    migrate();

    assertThat(dropFunctions())
        .satisfiesExactly(
            warning ->
                assertThat(warning)
                    .contains("routine public.announce() names one", "public.dynamic()"),
            warning ->
                assertThat(warning)
                    .contains("mark_published stays, because view public.marked depends on"));
    database.run("INSERT INTO orders VALUES (1)", "SELECT * FROM marked");
    assertThat(database.texts("SELECT payload FROM outbox")).containsExactly("1");

    database.run("DROP VIEW marked", "DROP FUNCTION announce, dynamic CASCADE");
    assertThat(dropFunctions()).isEmpty();
    assertThat(database.texts(OBSOLETE)).isEmpty();
  }

  @Test
  void should_remove_the_constant_columns_once_no_view_depends_on_the_status() throws SQLException {
    installRelease(
        "CREATE VIEW dashboard AS SELECT relay FROM outbox_status",
        "GRANT SELECT (relay) ON outbox_status TO outbox_writer");
    String grants =
        "SELECT relowner, ARRAY(SELECT unnest(relacl)::text ORDER BY 1), attacl FROM pg_class JOIN pg_attribute ON attrelid = oid WHERE relname = 'outbox_status' AND attname = 'relay'";
    List<String> before = database.texts(grants);

    assertThatThrownBy(this::migrate).hasMessageContainingAll("view public.dashboard", "Drop your");
    database.run("DROP VIEW dashboard");
    migrate();

    assertThat(database.texts("SELECT to_jsonb(status) FROM outbox_status AS status"))
        .singleElement()
        .asString()
        .doesNotContain("fallback");
    assertThat(database.texts(grants)).isEqualTo(before);
  }

  private void installRelease(String... statements) throws SQLException {
    database = TestDatabase.atVersion(18, LAST_WITH_THEM);
    SchemaScripts.ROLES.apply(database.admin());
    database.run(statements);
  }

  private void migrate() throws SQLException {
    for (Script script : SchemaScripts.OUTBOX.scripts().stream().skip(LAST_WITH_THEM).toList()) {
      database.run(script.text());
    }
  }

  /** Returns the warnings. */
  private List<String> dropFunctions() throws SQLException {
    try (Statement statement = database.admin().createStatement()) {
      statement.execute(Readme.text("schema/upgrade/drop_functions.sql"));
      List<String> warnings = new ArrayList<>();
      for (SQLWarning each = statement.getWarnings(); each != null; each = each.getNextWarning()) {
        warnings.add(each.getMessage());
      }
      return warnings;
    }
  }
}
