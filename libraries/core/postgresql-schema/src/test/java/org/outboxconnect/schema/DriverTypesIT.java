package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Calls as the drivers of other languages make them. A literal is untyped, like their parameters.
 */
@Tag("ci")
class DriverTypesIT {

  private static final String ID = "0198f1c7-9a3e-7b60-8a52-3f0d2c4b5a69";
  private static final String ROW = "text,text,text,jsonb,jsonb,uuid";
  private static final String ARRAYS = "uuid[],text[],text[],text[],text[],text[]";
  private static final String OTHER_ARRAYS =
      "ARRAY['order'], ARRAY['42'], ARRAY['Placed'], ARRAY['1'], ARRAY['{}']";

  private static final Map<String, String> RELEASED_CALLS =
      Map.of(
          "'order', '42', 'Placed', '1'",
          ROW,
          "'order', NULL, 'Placed', '1', '{}'",
          ROW,
          "'order'::text, '42', 'Placed', '1', '{}', NULL",
          ROW,
          "'order', '42'::varchar, 'Placed', '1'::jsonb",
          ROW,
          "'order', '42', 'Placed', '1', '{}', NULL::uuid",
          ROW,
          "aggregate_type => 'order', aggregate_id => '42', event_type => 'Placed', payload => '1', headers => '{}', id => NULL",
          ROW,
          "'{NULL}', " + OTHER_ARRAYS,
          ARRAYS,
          "'{NULL}'::uuid[], '{order}', '{42}', '{Placed}', '{1}', '{NULL}'",
          ARRAYS,
          "'{NULL}'::uuid[], " + OTHER_ARRAYS.replace("]", "]::varchar[]"),
          ARRAYS);

  @ParameterizedTest
  @ValueSource(ints = {14, 19})
  void should_resolve_released_calls_as_before(int major) throws SQLException {
    try (TestDatabase database = TestDatabase.withOutbox(major)) {
      for (Map.Entry<String, String> call : RELEASED_CALLS.entrySet()) {
        database.run(
            "CREATE OR REPLACE VIEW called AS SELECT outbox_write(%s)::text AS result"
                .formatted(call.getKey()));

        assertThat(
                database.texts(
                    "SELECT refobjid::regprocedure FROM pg_depend WHERE classid = 'pg_rewrite'::regclass AND refclassid = 'pg_proc'::regclass"
                        + " AND objid = (SELECT oid FROM pg_rewrite WHERE ev_class = 'called'::regclass)"))
            .as(call.getKey())
            .containsExactly("outbox_write(%s)".formatted(call.getValue()));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox_write", "outbox_append"})
  void should_take_the_types_that_drivers_send(String function) throws SQLException {
    try (TestDatabase database = TestDatabase.withOutbox(19)) {
      SchemaScripts.ROLES.apply(database.admin());
      database.run(
          "SELECT outbox_allow_untyped()",
          "SELECT outbox_set_relay('polling')",
          "SET ROLE outbox_writer");
      for (String arguments :
          List.of(
              "'order', 7, 'Placed', '1'",
              "'order', 8::smallint, 'Placed', '1', '{}', NULL",
              "'order', '%s'::uuid, 'Placed', '1'".formatted(ID),
              "ARRAY['%s'], %s".formatted(ID, OTHER_ARRAYS),
              "'order', 'untyped', 'Placed', '{\"a\": 1}', '{}', '%s'"
                  .formatted(UUID.randomUUID()))) {
        database.run("SELECT %s(%s)".formatted(function, arguments));
      }
      database.run("RESET ROLE");

      assertThat(database.texts("SELECT aggregate_id FROM outbox ORDER BY position"))
          .containsExactly("7", "8", ID, "42", "untyped");
      assertThat(
              database.texts(
                  "SELECT aggregate_id FROM outbox WHERE id = '%s' OR payload ->> 'a' = '1'"
                      .formatted(ID)))
          .containsExactlyInAnyOrder("42", "untyped");
    }
  }
}
