package org.outboxconnect.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.schema.internal.SchemaPart;

/**
 * Proves that the sources, the migrations and the generated files agree. It reads them from the
 * repository instead of the jar, because {@code scripts/migration} first rewrites them through it.
 */
@Tag("ci")
class SchemaSourcesIT {

  private static final String SUBJECT = System.getProperty("outbox.migration", "");
  private static final String HINT =
      "Run scripts/migration SUBJECT. Changes to tables and views, and DROP, go into the migration by hand";
  private static final SchemaSources OUTBOX = new SchemaSources(Readme.ROOT, SchemaPart.OUTBOX);
  private static final SchemaSources INBOX = new SchemaSources(Readme.ROOT, SchemaPart.INBOX);

  /** The last outbox and inbox migration of each release. */
  private static final int[][] RELEASES = {
    {4, 5}, {11, 6}, {14, 7}, {18, 7}, {19, 7}, {23, 7}, {28, 9}, {32, 10}, {38, 11}
  };

  private static final String DROP_FUNCTIONS = Readme.text("schema/upgrade/drop_functions.sql");

  private static final Path WRITE_FUNCTIONS =
      Readme.ROOT.resolve("schema/generated/write_functions.sql");
  private static final String HEADER =
      """
      -- The write functions of table public.outbox as outbox_regenerate creates them on PostgreSQL 19. For review
      -- only: do not run or edit this file. scripts/migration rewrites it.
      -- Each section after the first shows only the functions that no earlier section has.
      """;

  private static final String BASELINE_HEADER =
      """
      -- Flyway's baseline migration. In a new installation, Flyway runs this file instead of the migrations up to its version.
      -- It ignores the file if the history already has a migration.
      --
      -- This is a frozen copy of schema/install/outbox.sql. Do not edit it.
      """;

  @BeforeAll
  static void writeMigrationIfRequested() throws Exception {
    if (!SUBJECT.isEmpty()) {
      new MigrationWriter(OUTBOX, SUBJECT).write();
      new MigrationWriter(INBOX, SUBJECT).write();
    }
  }

  /** The query in catalog.sql names the exceptions. */
  @ParameterizedTest(name = "in schema {0}")
  @ValueSource(strings = {"public", "\"Shop's events\""})
  void should_give_the_same_catalog_on_every_path(String schema) throws Exception {
    Catalog expected;
    try (TestDatabase single = emptyDatabase(schema);
        TestDatabase chain = emptyDatabase(schema)) {
      single.run(OUTBOX.installation(), INBOX.installation());
      migrate(chain, OUTBOX, 0, Integer.MAX_VALUE);
      migrate(chain, INBOX, 0, Integer.MAX_VALUE);
      chain.run(DROP_FUNCTIONS);
      assertThat(Catalog.of(chain).differences(Catalog.of(single)))
          .as("The chain. " + HINT)
          .isEmpty();
      SchemaScripts.ROLES.apply(single.admin());
      expected = Catalog.of(single);
    }
    for (int[] release : RELEASES) {
      try (TestDatabase upgraded = emptyDatabase(schema)) {
        migrate(upgraded, OUTBOX, 0, release[0]);
        migrate(upgraded, INBOX, 0, release[1]);
        SchemaScripts.ROLES.apply(upgraded.admin());
        upgraded.run("SELECT outbox_append('order', '1', 'Placed', '{}')", "DELETE FROM outbox");
        migrate(upgraded, OUTBOX, release[0], Integer.MAX_VALUE);
        migrate(upgraded, INBOX, release[1], Integer.MAX_VALUE);
        SchemaScripts.ROLES.apply(upgraded.admin());
        upgraded.run(DROP_FUNCTIONS);

        assertThat(Catalog.of(upgraded).differences(expected))
            .as("The upgrade from V" + release[0])
            .isEmpty();
      }
    }
  }

  /** Outside public, the default privileges are the opposite of PostgreSQL's. */
  private static TestDatabase emptyDatabase(String schema) throws SQLException {
    TestDatabase database = TestDatabase.empty(19);
    if (!schema.equals("public")) {
      database.run(
          "CREATE SCHEMA " + schema,
          "SET search_path = " + schema,
          "ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC",
          "ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON ROUTINES FROM PUBLIC");
    }
    return database;
  }

  private static void migrate(TestDatabase database, SchemaSources part, int from, int to)
      throws Exception {
    for (Path file : MigrationChain.files(part).stream().limit(to).skip(from).toList()) {
      database.run(SchemaSources.read(file));
    }
  }

  @ParameterizedTest
  @EnumSource
  void should_have_a_current_single_file_history_version_and_inventory(SchemaPart part)
      throws Exception {
    SchemaSources sources = new SchemaSources(Readme.ROOT, part);
    List<Path> files = MigrationChain.files(sources);
    assertCurrent(Readme.ROOT.resolve("schema/install/" + part + ".sql"), sources.installation());
    try (MigrationChain chain = new MigrationChain(files)) {
      assertCurrent(MigrationChain.historyFile(sources), chain.history());
      assertThat(chain.database.texts("SELECT " + part + "_installed_version()"))
          .containsExactly(String.valueOf(files.size()));
      assertThat(
              chain.database.texts(
                  "SELECT concat(kind, ' ', name, '(' || arguments || ')') FROM %s_installed_objects() WHERE num_nonnulls(relation, routine) = 1"
                      .formatted(part)))
          .containsExactlyInAnyOrderElementsOf(
              MigrationChain.sharedObjects(chain.database).stream().map(Object::toString).toList());
    }
  }

  /** The baseline follows the sources only until there is a later migration. */
  @Test
  void should_have_a_current_baseline_for_the_last_migration_if_any() throws Exception {
    String name = "B%d__outbox_baseline.sql".formatted(MigrationChain.files(OUTBOX).size());
    Path baseline = Readme.ROOT.resolve("schema/migrations/outbox/flyway").resolve(name);
    assumeTrue(Files.exists(baseline), "the baseline is frozen");
    String installation = OUTBOX.installation();

    assertCurrent(
        baseline, BASELINE_HEADER + installation.substring(installation.indexOf("\n\n") + 1));
  }

  @Test
  void should_match_the_write_functions_of_each_relay() throws Exception {
    List<String> parts = new ArrayList<>(List.of(HEADER));
    try (TestDatabase database = TestDatabase.empty(19)) {
      database.run(OUTBOX.installation());
      for (String change :
          List.of("SELECT outbox_set_relay('cdc')", "SELECT outbox_set_relay('polling')")) {
        database.run(change);
        parts.add("-- ===== After: " + change + "\n");
        database
            .texts(
                "SELECT pg_get_functiondef(oid) FROM pg_proc WHERE proname ~ '^outbox_(write|append)$' AND prokind = 'f'"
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
    try (TestDatabase database = TestDatabase.empty(19)) {
      database.run(OUTBOX.installation(), INBOX.installation());
      SchemaScripts.ROLES.apply(database.admin());
      String query =
          Readme.text("libraries/core/postgresql-schema/src/test/resources/sql-reference.sql");

      assertCurrent(reference, handWritten + database.texts(query).get(0));
    }
  }

  private static void assertCurrent(Path file, String expected) throws IOException {
    if (!SUBJECT.isEmpty()) {
      Files.writeString(file, expected);
    }
    assertThat(file).as(HINT).usingCharset(UTF_8).hasContent(expected);
  }
}
