package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.schema.AdoptionFixture.MARKER;
import static org.outboxconnect.schema.AdoptionFixture.PENDING;
import static org.outboxconnect.schema.AdoptionFixture.SERIAL;
import static org.outboxconnect.schema.AdoptionFixture.STATE;
import static org.outboxconnect.schema.AdoptionFixture.UUID;
import static org.outboxconnect.schema.AdoptionFixture.call;
import static org.outboxconnect.schema.AdoptionFixture.insert;
import static org.outboxconnect.schema.AdoptionFixture.table;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What outbox_adopt proves, asks or refuses before it changes a table. */
@Tag("extended")
class AdoptionQuestionsIT {

  private static final String SENT = "state, published_at";

  private AdoptionFixture app;

  @BeforeEach
  void install() throws SQLException {
    app = new AdoptionFixture(Integer.getInteger("adoption.postgres", 19));
  }

  @AfterEach
  void drop() throws SQLException {
    app.close();
  }

  @Test
  void should_ask_for_the_state_and_not_write_to_a_constrained_marker() throws SQLException {
    app.run(
        table(SERIAL, MARKER, STATE, "CHECK ((published_at IS NULL) = (state <> 'sent'))"),
        insert(0, SENT, "'sent', now()"),
        insert(1),
        insert(2));
    assertThat(app.refusal()).contains("waiting => $$published_at IS NULL AND state = 'pending'$$");
    List<String> before = app.catalogAndRows();
    assertThat(app.messages(call(PENDING, "dry_run => true")))
        .contains("2 to send, 1 to skip", "trial row was inserted");
    assertThat(app.catalogAndRows()).isEqualTo(before);
    List<String> rows = app.rows();

    app.run(call(PENDING));
    assertThat(app.rows()).isEqualTo(rows);
    app.run(insert(3), call(), call("send_unpublished => true"));

    assertThat(app.forwarded()).containsExactly(1, 2, 3);
    assertThat(app.findings()).isEmpty();
    assertThat(app.cleanUp()).containsExactly(0);
    assertThat(app.texts("TABLE outbox_adoption_rows")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER TABLE app.events ADD CHECK (published_at IS NULL OR payload = '0')",
        "ALTER TABLE app.events ADD CHECK (payload <> '1') NOT VALID",
        "CREATE UNIQUE INDEX ON app.events (aggregate_id, published_at, created_at)",
        "CREATE RULE frozen AS ON UPDATE TO app.events DO INSTEAD NOTHING",
        "CREATE TRIGGER append_only BEFORE UPDATE ON app.events EXECUTE FUNCTION app.fail()",
        "ALTER TABLE app.events REPLICA IDENTITY NOTHING; CREATE PUBLICATION audit FOR TABLE app.events"
      })
  void should_adopt_without_marking_if_marking_would_fail(String rule) throws SQLException {
    app.run(
        table(SERIAL, MARKER),
        "CREATE FUNCTION app.fail() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'no'; END$$",
        insert(0, "published_at", "now()"),
        insert(1),
        rule);

    assertThat(app.messages(call())).contains("will not be set");
    app.run(insert(2), call("send_unpublished => true"));

    assertThat(app.forwarded()).containsExactly(1, 2);
    assertThat(app.numbers("SELECT payload FROM app.events WHERE published_at IS NOT NULL"))
        .containsExactly(0);
    assertThat(app.problem()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "(aggregate_id) WHERE state = 'pending' | drop the index first",
        "(aggregate_type, aggregate_id) | send_updates => false"
      })
  void should_ask_about_a_unique_index_and_send_every_version(String key, String hint)
      throws SQLException {
    app.run(table(UUID, MARKER, STATE), "CREATE UNIQUE INDEX ON app.events " + key);
    assertThat(app.refusal(PENDING)).contains("send_updates => true", hint);

    app.run(call(PENDING, "send_updates => true"));
    for (int version : List.of(1, 2, 3, 3, 1)) {
      app.run(
          insert(version) + " ON CONFLICT " + key + " DO UPDATE SET payload = excluded.payload");
    }
    app.run("UPDATE app.events SET state = 'sent'");

    assertThat(app.forwarded()).containsExactly(1, 2, 3, 3, 1);
    assertThat(
            app.texts("SELECT DISTINCT coalesce(headers ->> '__outbox.id', id::text) FROM outbox"))
        .isEqualTo(app.texts("SELECT id FROM app.events"));
  }

  @Test
  void should_not_ask_about_a_unique_index_that_marked_rows_leave() throws SQLException {
    String key = "(aggregate_id) WHERE published_at IS NULL";
    app.run(table(SERIAL, MARKER), "CREATE UNIQUE INDEX ON app.events " + key, call());

    for (int version = 1; version <= 5; version++) {
      app.run(
          insert(version) + " ON CONFLICT " + key + " DO UPDATE SET payload = excluded.payload");
    }

    assertThat(app.forwarded()).containsExactly(1, 2, 3, 4, 5);
  }

  @Test
  void should_not_take_a_time_that_is_always_set_for_the_marker() throws SQLException {
    app.run(
        table(SERIAL, MARKER + " NOT NULL DEFAULT now()", "sent boolean NOT NULL DEFAULT false"),
        insert(0, "sent", "true"),
        insert(1));
    assertThat(app.refusal("send_unpublished => true")).contains("sent IS NOT TRUE");

    app.run(call("columns => '{\"published_at\": \"sent\"}'"), insert(2));

    assertThat(app.forwarded()).containsExactly(1, 2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "status text DEFAULT 'new' | status | 'sent' | 'cancelled' | status = 'new'",
        "z char(1) DEFAULT 'n' | z | 's' | 'c' | z = 'n'",
        "attempts int DEFAULT 0 | attempts | 1 | 10 | published_at IS NULL AND attempts < 10",
        "voided_by text | voided_by | NULL | 'bob' | published_at IS NULL AND voided_by IS NULL",
        "void boolean DEFAULT false | void | false | true | published_at IS NULL AND NOT void",
        "storno timestamptz | storno | NULL | now() | published_at IS NULL AND storno IS NULL"
      })
  void should_ask_before_it_sends_a_cancelled_row(
      String definition, String column, String sent, String cancelled, String waiting)
      throws SQLException {
    app.run(
        table(SERIAL, MARKER, definition),
        insert(0, column + ", published_at", sent + ", now()"),
        insert(1),
        insert(2, column, cancelled));
    assertThat(app.refusal()).contains('"' + column + '"', "waiting =>");

    app.run(call("waiting => $$" + waiting + "$$"), insert(3, column, cancelled), insert(4));

    assertThat(app.forwarded()).containsExactly(1, 4);
    assertThat(app.cleanUp()).containsExactly(0, 2, 3);
  }

  @Test
  void should_suggest_every_open_state_and_no_unrelated_flag() throws SQLException {
    app.run(
        table(SERIAL, STATE, "encrypted boolean DEFAULT false"),
        insert(1),
        insert(2, "state, encrypted", "'processing', true"));

    assertThat(app.refusal()).contains("$$state IN ('pending', 'processing')$$");
  }

  @Test
  void should_send_a_row_once_when_it_starts_to_wait() throws SQLException {
    app.run(table(SERIAL, STATE), call(PENDING), insert(1), insert(2, "state", "'draft'"));

    app.run(
        "UPDATE app.events SET payload = '3' WHERE state = 'draft'",
        "UPDATE app.events SET state = 'pending'",
        "UPDATE app.events SET state = 'processing'",
        "UPDATE app.events SET state = 'pending'");

    assertThat(app.forwarded()).containsExactly(1, 3);
    assertThat(app.problem()).isEmpty();
  }

  @Test
  void should_report_a_condition_that_no_insert_meets() throws SQLException {
    app.run(table(SERIAL, STATE), call("waiting => $$state = 'PENDING'$$"), insert(1));
    assertThat(app.problem()).isEqualTo("adoption_nothing_waiting");

    app.run(call(PENDING), insert(2));

    assertThat(app.forwarded()).containsExactly(1, 2);
    assertThat(app.problem()).isEmpty();
  }

  @Test
  void should_ask_for_the_order_if_a_column_looks_like_a_sequence() throws SQLException {
    app.run(table(UUID, MARKER, "seq bigserial"), insert(0, "published_at", "now()"));
    try (Connection slow = app.database.connect()) {
      Sql.run(slow, "BEGIN", "SELECT now()");
      app.run(insert(1));
      Sql.run(slow, insert(2), "COMMIT");
    }
    assertThat(app.numbers("SELECT payload FROM app.events ORDER BY created_at"))
        .containsExactly(0, 2, 1);
    assertThat(app.refusal()).contains("order_by => 'seq'");

    app.run(call("order_by => 'seq'"));

    assertThat(app.forwarded()).containsExactly(1, 2);
    assertThat(app.texts("SELECT last_value FROM app.events_seq_seq")).containsExactly("3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"text", "bigint"})
  void should_send_the_rows_of_one_transaction_as_inserted_whatever_their_ids(String idType)
      throws SQLException {
    app.run(
        table("id %s PRIMARY KEY".formatted(idType), MARKER),
        "ALTER TABLE app.events ALTER created_at SET DEFAULT '2026-01-02 03:04:05.678'");
    app.run("BEGIN", insert(1, "id", "'98'"), insert(2, "id", "'97'"));
    // More commands than a rehearsal has, and a row whose savepoint has a later transaction ID.
    app.run(
        "DO $$ BEGIN FOR i IN 1 .. 500 LOOP DELETE FROM app.events WHERE false; END LOOP; END $$");
    app.run("SAVEPOINT s", insert(3, "id", "'96'"), "RELEASE s", insert(4, "id", "'95'"), "COMMIT");
    app.run(call("send_unpublished => true", "dry_run => true"));

    app.run(call("send_unpublished => true"));

    assertThat(app.forwarded()).containsExactly(1, 2, 3, 4);
  }

  @Test
  void should_say_that_the_order_is_unknown_if_the_table_does_not_prove_it() throws SQLException {
    String dryRun = call("send_unpublished => true", "dry_run => true");
    app.run(table("id text PRIMARY KEY", MARKER));
    app.run("BEGIN", insert(1, "id", "'cm98'"), insert(2, "id", "'cm97'"), "COMMIT");
    assertThat(app.messages(dryRun)).doesNotContain("unknown");
    assertThat(app.messages(dryRun)).doesNotContain("unknown");

    app.run("UPDATE app.events SET event_type = 'Retried' WHERE id = 'cm98'");

    assertThat(app.messages(dryRun)).contains("is unknown for 1 of its aggregates");
  }

  /** The rows of one statement differ only in their addresses. */
  @ParameterizedTest
  @CsvSource({"1800, ANALYZE app.events", "1, CLUSTER app.events USING events_pkey"})
  void should_say_so_if_the_storage_may_have_moved_the_rows_of_one_statement(
      int width, String maintenance) throws SQLException {
    app.run(
        table("id text PRIMARY KEY", MARKER),
        "INSERT INTO app.events (id, payload) SELECT 99 - n, to_jsonb(repeat('x', CASE WHEN n <= 8 THEN %d ELSE 1 END)) FROM generate_series(1, 16) AS n"
            .formatted(width),
        maintenance);

    assertThat(app.messages(call("send_unpublished => true", "dry_run => true")))
        .contains("is unknown");
  }

  @Test
  void should_order_transactions_that_share_a_coarse_time() throws SQLException {
    app.run(table("id text PRIMARY KEY", MARKER));
    app.run(
        "BEGIN", "DELETE FROM app.events", insert(1, "id, created_at", "'b', 'today'"), "COMMIT");
    app.run(insert(2, "id, created_at", "'a', 'today'"));

    app.run(call("send_unpublished => true"));

    assertThat(app.forwarded()).containsExactly(1, 2);
  }

  @ParameterizedTest
  @ValueSource(strings = {PENDING, "send_unpublished => false"})
  void should_forward_a_row_once_although_it_moves_between_partitions(String argument)
      throws SQLException {
    app.run(
        table("id bigserial", MARKER, STATE, "PRIMARY KEY (id, state)")
            + " PARTITION BY LIST (state)",
        "CREATE TABLE app.pending PARTITION OF app.events FOR VALUES IN ('pending')",
        "CREATE TABLE app.others PARTITION OF app.events DEFAULT",
        call(argument),
        insert(1),
        insert(2));

    app.run(
        "UPDATE app.events SET state = 'processing'",
        "UPDATE app.events SET state = 'pending'",
        "UPDATE app.events SET state = 'sent', published_at = now()",
        insert(3));

    assertThat(app.forwarded()).containsExactly(1, 2, 3);
    assertThat(app.problem()).isEmpty();
  }

  @Test
  void should_not_ask_about_the_notes_of_the_previous_relay() throws SQLException {
    app.run(
        table(
            UUID,
            MARKER,
            "tenant_id int, attempts int DEFAULT 0, last_error text, next_retry_at timestamptz",
            "schema_version int DEFAULT 1, updated_at timestamptz, topic text DEFAULT 'orders'"),
        insert(0, "published_at, attempts, tenant_id", "now(), 1, 1"),
        insert(1, "last_error, next_retry_at, tenant_id", "'timeout', now(), 2"));

    app.run(call());

    assertThat(app.forwarded()).containsExactly(1);
    assertThat(app.texts("SELECT id FROM app.events WHERE published_at IS NULL")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "UPDATE app.events SET id = 7 | sample_rows => 9 | several rows have the ID '7'",
        "ALTER TABLE app.events ADD UNIQUE (aggregate_id, id) | sample_rows => 9 | only together with",
        "CREATE RULE r AS ON INSERT TO app.events DO INSTEAD NOTHING | sample_rows => 9 | redirects its inserts",
        "ALTER TABLE app.events ADD deliver_at timestamptz | sample_rows => 9 | send_early => true",
        "SELECT 1 | waiting => 'created_at < now()' | cannot use now()",
        "SELECT 1 | waiting => 'stat = 1' | does not exist",
        "SELECT 1 | order_by => 'id; SELECT 1' | has no column",
        "UPDATE app.events SET published_at = NULL | sample_rows => 9 | send_unpublished => true"
      })
  void should_refuse_and_say_why(String change, String argument, String reason)
      throws SQLException {
    app.run(
        table("id bigint NOT NULL", MARKER),
        insert(0, "id, published_at", "1, now()"),
        insert(1, "id", "2"),
        change);

    assertThat(app.refusal(argument)).contains(reason, "Nothing was changed");
  }

  @Test
  void should_refuse_a_role_from_which_row_security_hides_rows() throws SQLException {
    app.run(
        table(SERIAL, MARKER),
        "ALTER TABLE app.events ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY, OWNER TO outbox_owner",
        "GRANT USAGE ON SCHEMA app TO outbox_owner");

    try (Connection owner = app.database.connectAs("outbox_owner")) {
      assertThatThrownBy(() -> Sql.run(owner, call())).hasMessageContaining("BYPASSRLS");
    }
  }
}
