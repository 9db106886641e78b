package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each outbox has a table of parked events of its own, whatever its name and kind. */
@Tag("extended")
@ParameterizedClass(name = "PostgreSQL {0}")
@PostgresVersions
class CreatePollingIT {

  private static final String COLUMNS =
      "SELECT string_agg(concat_ws(' ', attname, format_type(atttypid, atttypmod),"
          + " CASE WHEN attnotnull THEN '!' END, pg_get_expr(adbin, adrelid)), ', ' ORDER BY attnum)"
          + " FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum"
          + " WHERE attrelid = 'outbox_parked'::regclass AND attnum > 0";

  private static TestDatabase database;

  CreatePollingIT(int major) {} // JUnit wants to hand the version over, which create uses

  @BeforeParameterizedClassInvocation
  static void create(int major) throws SQLException {
    database = TestDatabase.withOutbox(major);
    database.run("DROP ROLE IF EXISTS planter", "CREATE ROLE planter");
  }

  @AfterParameterizedClassInvocation
  static void drop() throws SQLException {
    database.run("DROP OWNED BY planter");
    database.close();
  }

  @Test
  void should_have_the_columns_that_the_relay_writes() throws SQLException {
    assertThat(database.texts(COLUMNS))
        .containsExactly(
            "event_id uuid !, aggregate_type text !, aggregate_id text !, reason text !,"
                + " attempts integer ! 0, first_at timestamp with time zone ! now(),"
                + " last_at timestamp with time zone ! now(), state text !");
    assertThatThrownBy(() ->
            database.run(
                "INSERT INTO outbox_parked VALUES (gen_random_uuid(), 'Order', '42',"
                    + " 'x', 0, now(), now(), 'lost')"))
        .hasMessageContaining("outbox_parked_state_check");
  }

  @ParameterizedTest(name = "{0}.{1}")
  @MethodSource("org.outboxconnect.schema.OddNamesIT#names")
  void should_serve_an_outbox_of_its_own_name_when_that_is_odd(String schema, String table)
      throws SQLException {
    String outbox = "%s.%s".formatted(quoted(schema), quoted(table));
    String parked = "%s.%s".formatted(quoted(schema), quoted(table + "_parked"));
    database.run("CREATE SCHEMA IF NOT EXISTS " + quoted(schema));
    Sql.texts(database.admin(), "SELECT outbox_create(?, ?)", schema, table);

    for (int call = 0; call < 2; call++) {
      assertThat(
              Sql.texts(database.admin(), "SELECT outbox_create_polling(?::regclass)::oid", outbox))
          .isEqualTo(Sql.texts(database.admin(), "SELECT ?::regclass::oid", parked));
    }
    database.run(
        "INSERT INTO %s VALUES (gen_random_uuid(), 'Order', '42', 'x', 1, now(), now(), 'parked')"
            .formatted(parked));

    assertThat(Sql.texts(database.admin(), "SELECT outbox_release(NULL, ?::regclass)", outbox))
        .containsExactly("1");
    Sql.texts(database.admin(), "SELECT outbox_notify(true, ?::regclass)", outbox);
    Sql.texts(database.admin(), "SELECT outbox_notify(false, ?::regclass)", outbox);
  }

  @Test
  void should_let_a_partitioned_outbox_go_on_when_its_event_is_discarded() throws SQLException {
    database.run(
        "SELECT outbox_create_partitioned('public', 'daily')",
        "SELECT outbox_create_polling('daily')",
        "SELECT daily_append('Order', '42', 'OrderPlaced', '{}')",
        "INSERT INTO daily_parked SELECT id, 'Order', '42', 'x', 1, now(), now(), 'parked' FROM daily");

    assertThat(database.texts("SELECT outbox_discard(ARRAY(SELECT id FROM daily), 'daily')"))
        .containsExactly("1");
    assertThat(database.texts("SELECT published_at > created_at FROM daily")).containsExactly("t");
  }

  @Test
  void should_use_no_table_that_somebody_else_has_put_there() throws SQLException {
    database.run(
        "SELECT outbox_create('public', 'planted')",
        "CREATE TABLE planted_parked (LIKE outbox_parked)",
        "ALTER TABLE planted_parked OWNER TO planter");

    assertThatThrownBy(() -> database.run("SELECT outbox_create_polling('planted')"))
        .hasMessageContainingAll("public.planted_parked exists", "belongs to ", "Hint: ");
    assertThatThrownBy(() -> database.run("SELECT outbox_release(outbox => 'planted')"))
        .hasMessageContaining("has no table of parked events");
  }

  private static String quoted(String name) {
    return '"' + name.replace("\"", "\"\"") + '"';
  }
}
