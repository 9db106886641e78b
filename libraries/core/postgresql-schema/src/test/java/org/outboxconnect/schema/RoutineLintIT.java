package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.schema.internal.SchemaPart;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;

/** Runs plpgsql_check on the routines that the migrations since outbox V24 and inbox V8 define. */
@Tag("ci")
@RequiredTool("postgres-15")
class RoutineLintIT {

  private static final Pattern DEFINED =
      Pattern.compile("(?m)^CREATE (?:OR REPLACE )?(?:FUNCTION|PROCEDURE) (\\w+)");

  /**
   * A trigger function that has no trigger yet is checked against the outbox. The omitted warning
   * is raised for every untyped literal that initializes a variable.
   */
  private static final String FINDINGS =
      """
      SELECT proname, lineno, message FROM pg_proc, lint.plpgsql_check_function_tb(
        pg_proc.oid::regprocedure,
        CASE WHEN prorettype <> 'trigger'::regtype THEN 0
             ELSE coalesce((SELECT min(tgrelid) FROM pg_trigger WHERE tgfoid = pg_proc.oid), 'outbox'::regclass) END,
        fatal_errors => false, extra_warnings => false)
      WHERE proname = ANY (?::name[]) AND prolang = (SELECT oid FROM pg_language WHERE lanname = 'plpgsql')
        AND NOT (level = 'warning' AND sqlstate = '42804' AND detail LIKE 'cast "text" value%')
      """;

  @Test
  void should_find_nothing_but_a_planted_mistake() throws Exception {
    String names =
        Stream.of(SchemaScripts.OUTBOX, SchemaScripts.INBOX)
            .flatMap(part -> part.scripts().stream().skip(SchemaPart.of(part).markers().size()))
            .flatMap(script -> DEFINED.matcher(script.text()).results())
            .map(match -> match.group(1))
            .collect(Collectors.joining(",", "{planted,", "}"));
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().installed("15").start(folder);
        Connection connection = server.connect()) {
      SchemaScripts.OUTBOX.apply(connection);
      SchemaScripts.INBOX.apply(connection);
      Sql.run(
          connection,
          "CREATE SCHEMA lint; CREATE EXTENSION plpgsql_check SCHEMA lint",
          "CREATE FUNCTION planted() RETURNS void LANGUAGE plpgsql AS 'BEGIN PERFORM typo FROM outbox; END'");

      assertThat(names).contains("outbox_report_grants");
      assertThat(Sql.texts(connection, FINDINGS, names))
          .containsExactly("planted|1|column \"typo\" does not exist");
    }
  }
}
