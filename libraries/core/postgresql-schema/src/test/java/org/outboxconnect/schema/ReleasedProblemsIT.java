package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.schema.internal.OutboxProblem;

/** {@link OutboxProblem} has the right code on a schema without the column problem_code. */
@Tag("ci")
class ReleasedProblemsIT {

  private static final String STATUS = "SELECT * FROM outbox_status";
  private static final String CDC = "SELECT outbox_set_relay('cdc')";
  private static final String[] ADOPT = {
    "CREATE TABLE events (id uuid PRIMARY KEY, aggregate_type text, aggregate_id text, event_type text, payload jsonb)",
    "CALL outbox_adopt('events', send_unpublished => false)"
  };

  private static TestDatabase database;

  @BeforeAll
  static void installV11() throws SQLException {
    database = TestDatabase.empty(18);
    for (SchemaScripts.Script script : SchemaScripts.OUTBOX.scripts().subList(0, 11)) {
      database.run(script.text());
    }
    database.run(
        "CREATE PUBLICATION outbox FOR TABLE outbox, outbox_heartbeat WITH (publish = 'insert')",
        "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
    SchemaScripts.ROLES.apply(database.admin());
    database.run(ADOPT);
  }

  @AfterAll
  static void drop() throws SQLException {
    database.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "slot_missing",
        "slot_temporary",
        "slot_plugin",
        "slot_invalidated",
        "slot_incomplete",
        "slot_in_repair",
        "slot_undecodable",
        "slot_unproven",
        "publication_missing",
        "publication_filter",
        "publication_incomplete",
        "publication_unread"
      })
  void should_find_the_code_of_the_slot_check(String code) throws SQLException {
    String check = "outbox_slot_check(outbox regclass, slot text, publication text, filter text)";

    assertThat(codeAfter(returning(check, "text", "'" + code + "'"))).isEqualTo(code);
  }

  @Test
  void should_find_the_other_codes() throws SQLException {
    assertThat(
            List.of(
                codeAfter(),
                codeAfter(returning("outbox_is_owned(outbox regclass)", "boolean", "false")),
                codeAfter("UPDATE outbox_adoptions SET state = 'queueing'"),
                codeAfter("ALTER TABLE events DISABLE TRIGGER USER"),
                codeAfter("SELECT outbox_set_relay('switching')"),
                codeAfter("SELECT outbox_set_relay('polling')"),
                codeAfter("UPDATE outbox_registry SET retired_after = 0"),
                codeAfter(CDC, "ALTER PUBLICATION outbox DROP TABLE outbox_heartbeat"),
                codeAfter(returning("outbox_missed_rows(outbox regclass)", "bigint", "3"))))
        .containsExactly(
            "none",
            "not_owned",
            "adoption_unfinished",
            "adoption_trigger_missing",
            "relay_switching",
            "polled_with_slot",
            "slot_retired",
            "heartbeat_unpublished",
            "rows_missed");
  }

  @Test
  void should_keep_a_code_of_a_later_version() throws SQLException {
    OutboxProblem problem =
        read("SELECT 'Its slot has been retired.' AS problem, 'slot_later' AS problem_code");

    assertThat(problem.code()).isEqualTo("slot_later");
    assertThat(problem.remedy()).doesNotContain("outboxctl");
  }

  private static String returning(String signature, String type, String value) {
    return "CREATE OR REPLACE FUNCTION %s RETURNS %s RETURN %s".formatted(signature, type, value);
  }

  private static String codeAfter(String... statements) throws SQLException {
    database.run("BEGIN");
    try {
      database.run(statements);
      OutboxProblem problem = read(STATUS);
      return problem == null ? "none" : problem.code();
    } finally {
      database.run("ROLLBACK");
    }
  }

  private static OutboxProblem read(String query) throws SQLException {
    try (Statement statement = database.admin().createStatement();
        ResultSet row = statement.executeQuery(query)) {
      row.next();
      return OutboxProblem.read(row);
    }
  }
}
