package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator.ReplaceUnderscores;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.schema.SchemaScripts.Script;

/** Keeps schema/generated and docs/reference/sql.md current. */
@Tag("ci")
@DisplayNameGeneration(ReplaceUnderscores.class)
class SchemaDumpIT {

  private static final Path GENERATED = Readme.ROOT.resolve("schema/generated");
  private static final Path WRITE_FUNCTIONS = GENERATED.resolve("write_functions.sql");
  private static final Set<Path> REWRITTEN = new HashSet<>();
  private static final String TOPIC_HEADER =
      """
      -- One topic of the schema as it is installed on PostgreSQL 18, after all migrations and admin/1_roles.sql. For
      -- review only: do not run or edit this file. SchemaDumpIT rewrites it with -Doutbox.regenerate=true.

      """;
  private static final String HEADER =
      """
      -- The write functions of table public.outbox as outbox_regenerate creates them on PostgreSQL 18. For review
      -- only: do not run or edit this file. SchemaDumpIT rewrites it with -Doutbox.regenerate=true.
      -- Each section after the first shows only the functions that no earlier section has.
      """;

  /** A fresh database, and one upgraded from each release. */
  @ParameterizedTest(name = "from outbox V{0} and inbox V{1}")
  @CsvSource({"0, 0", "4, 5", "11, 6", "14, 7"})
  void should_match_the_committed_dump(int outboxVersion, int inboxVersion) throws Exception {
    List<Script> outbox = SchemaScripts.OUTBOX.scripts();
    List<Script> inbox = SchemaScripts.INBOX.scripts();
    List<Path> files = new ArrayList<>(List.of(WRITE_FUNCTIONS));
    try (TestDatabase database = TestDatabase.empty(18)) {
      if (outboxVersion > 0) {
        install(database, outbox.subList(0, outboxVersion), inbox.subList(0, inboxVersion));
      }
      install(
          database,
          outbox.subList(outboxVersion, outbox.size()),
          inbox.subList(inboxVersion, inbox.size()));

      for (String row :
          database.texts(
              Readme.text("libraries/core/postgresql-schema/src/test/resources/schema-dump.sql"))) {
        String[] topicAndText = row.split("\\|", 2);
        Path file = GENERATED.resolve(topicAndText[0] + ".sql");
        assertCurrent(file, TOPIC_HEADER + topicAndText[1]);
        files.add(file);
      }
    }
    try (Stream<Path> committed = Files.list(GENERATED)) {
      assertThat(committed).containsExactlyInAnyOrderElementsOf(files);
    }
  }

  private static void install(TestDatabase database, List<Script> outbox, List<Script> inbox)
      throws SQLException {
    for (Script script : Stream.concat(outbox.stream(), inbox.stream()).toList()) {
      database.run(script.text());
    }
    SchemaScripts.ROLES.apply(database.admin());
  }

  @Test
  void should_match_the_write_functions_of_each_relay() throws Exception {
    List<String> parts = new ArrayList<>(List.of(HEADER));
    try (TestDatabase database = TestDatabase.withOutbox(18)) {
      for (String change :
          List.of(
              "SELECT outbox_set_relay('cdc')",
              "SELECT outbox_set_relay('cdc', messages => true)",
              "SELECT outbox_create('public', 'outbox', shards => 2)",
              "SELECT outbox_set_relay('polling')",
              "SELECT outbox_set_relay('switching')",
              "UPDATE outbox_registry SET retired_after = 0; SELECT outbox_regenerate()")) {
        database.run(change);
        parts.add("-- ===== After: " + change + "\n");
        database
            .texts(
                "SELECT pg_get_functiondef(oid) FROM pg_proc WHERE proname ~ '^outbox_(write|append|emit)$' AND prokind = 'f'"
                    + " ORDER BY proname DESC, prosecdef DESC, pronargdefaults, oidvectortypes(proargtypes) COLLATE \"C\"")
            .stream()
            .map(function -> function.strip().replaceAll("(?m) +$", "") + ";\n")
            .filter(function -> !parts.contains(function))
            .forEachOrdered(parts::add);
      }
    }
    assertCurrent(WRITE_FUNCTIONS, String.join("\n", parts));
  }

  @Test
  void should_match_the_sql_reference() throws Exception {
    Path reference = Readme.ROOT.resolve("docs/reference/sql.md");
    String page = Files.readString(reference);
    String handWritten = page.substring(0, page.indexOf('\n', page.indexOf("<!-- Generated")) + 1);
    try (TestDatabase database = TestDatabase.withOutboxAndSlot(18)) {
      SchemaScripts.INBOX.apply(database.admin());
      String query =
          Readme.text("libraries/core/postgresql-schema/src/test/resources/sql-reference.sql");

      assertCurrent(reference, handWritten + database.texts(query).get(0));
    }
  }

  private static void assertCurrent(Path file, String expected) throws IOException {
    // Only once, so that an upgraded database is still compared with the fresh one.
    if (Boolean.getBoolean("outbox.regenerate") && REWRITTEN.add(file)) {
      Files.writeString(file, expected);
    }
    assertThat(Files.readString(file))
        .as("Rerun with -Doutbox.regenerate=true")
        .isEqualTo(expected);
  }
}
