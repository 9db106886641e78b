package org.outboxconnect.schema;

import static java.util.stream.Collectors.joining;
import static org.outboxconnect.schema.SchemaSources.read;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.outboxconnect.schema.internal.SchemaObject;
import org.outboxconnect.schema.internal.SchemaPart;

/** Writes the routines whose sources differ from the migrated schema into the next migration. */
final class MigrationWriter {

  static final String BEGIN =
      "-- scripts/migration writes the lines from here to the next such comment.\n";
  static final String END = "-- scripts/migration has written the lines above.\n";

  private static final String HEADER =
      "-- Run it in one transaction, in the schema of V1. It replaces routines, which does not block writers.\n\n";

  /** Elsewhere, CREATE OR REPLACE would create second routines, or replace newer ones. */
  private static final String GUARD =
      """
      DO $block$
      BEGIN
        IF %1$s_home.%1$s_installed_version() <> %2$d THEN
          RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version %2$d of the %1$s.',
            HINT = 'SELECT %1$s_installed_version() shows the installed one. Apply each later migration once, in order.';
        END IF;
      END
      $block$;\
      """;

  private static final String REGENERATE =
      """
      DO $block$
      BEGIN
        PERFORM outbox_alter_each('outbox_regenerate(regclass)'::pg_catalog.regprocedure);
      EXCEPTION WHEN duplicate_function THEN -- a function of the user's has the name of a write function
        RAISE WARNING 'The write functions were not regenerated: %', SQLERRM USING HINT = 'Correct that, then run SELECT outbox_regenerate().';
      END
      $block$;\
      """;

  private static final String ROUTINES_BY_ROLE =
      """
      SELECT coalesce(jsonb_object_agg(role, names), '{}') FROM (
        SELECT replace(grantee::regrole::text, 'outbox_', ''), jsonb_agg(proname ORDER BY proname)
        FROM pg_proc, aclexplode(proacl) WHERE proname = ANY (%s) AND grantee NOT IN (0, proowner) GROUP BY 1) AS granted (role, names)
      """;

  private final SchemaSources sources;
  private final SchemaPart part;
  private final List<Path> earlier;
  private final Path file;

  /** It rewrites the last migration if that has this subject. */
  MigrationWriter(SchemaSources sources, String subject) throws IOException {
    this.sources = sources;
    part = sources.part();
    List<Path> all = MigrationChain.files(sources);
    boolean exists = all.getLast().toString().endsWith("__" + subject + ".sql");
    earlier = exists ? all.subList(0, all.size() - 1) : all;
    file = all.get(0).resolveSibling("V%d__%s.sql".formatted(earlier.size() + 1, subject));
  }

  /** Also brings the version, the inventory, the single file and the history up to date. */
  void write() throws IOException, SQLException {
    String old = Files.exists(file) ? read(file) : HEADER;
    String before = old.contains(BEGIN) ? old.substring(0, old.indexOf(BEGIN)) : old;
    String after = old.contains(END) ? old.substring(old.indexOf(END) + END.length()) : "";
    writeInventory();
    writeVersion(earlier.size());
    try (MigrationChain chain = new MigrationChain(earlier);
        TestDatabase wanted = MigrationChain.emptyDatabase()) {
      wanted.run(sources.installation());
      boolean isHandWritten = !(before + after).replaceAll("(?m)^--.*", "").isBlank();
      if (isHandWritten || !changedRoutines(chain.database, wanted).isEmpty()) {
        writeVersion(earlier.size() + 1);
        Files.writeString(
            file,
            before.strip()
                + "\n\n"
                + BEGIN
                + generate(chain.database, before, wanted)
                + END
                + after);
        chain.apply(file);
      } else {
        Files.deleteIfExists(file);
      }
      Files.writeString(MigrationChain.historyFile(sources), chain.history());
    }
    Files.writeString(
        sources.root().resolve("schema/install/" + part + ".sql"), sources.installation());
  }

  private String generate(TestDatabase migrated, String before, TestDatabase wanted)
      throws SQLException {
    List<String> kept = new ArrayList<>(names(migrated));
    migrated.run("BEGIN", before);
    kept.retainAll(names(migrated));
    Set<String> changed = changedRoutines(migrated, wanted);
    migrated.run("ROLLBACK");
    changed.add(part + "_installed_version");

    List<String> steps = new ArrayList<>();
    if (kept.contains(part + "_installed_version")) {
      steps.add(GUARD.formatted(part, earlier.size()));
    }
    Map<String, String> routines = sources.routines();
    for (String name : routines.keySet().stream().filter(changed::contains).toList()) {
      String replacement = routines.get(name).replaceFirst("(?m)^CREATE ", "CREATE OR REPLACE ");
      wanted.run(replacement.replace(part + "_home", MigrationChain.SCHEMA)); // checks the body
      steps.add(kept.contains(name) ? replacement : routines.get(name));
    }
    List<String> added = names(wanted).stream().filter(name -> !kept.contains(name)).toList();
    if (!added.isEmpty()) {
      String array = "'{" + String.join(", ", added) + "}'";
      if (part == SchemaPart.OUTBOX) {
        wanted.run(read(sources.root().resolve("schema/admin/1_roles.sql")));
      }
      steps.addAll(
          sources.admission(array, wanted.texts(ROUTINES_BY_ROLE.formatted(array)).get(0)));
    }
    if (calledBy("outbox_generate_functions", routines, new HashSet<>()).stream()
        .anyMatch(changed::contains)) {
      steps.add(REGENERATE);
    }
    return sources.inSchema(steps);
  }

  private Set<String> changedRoutines(TestDatabase migrated, TestDatabase wanted)
      throws SQLException {
    String query =
        "SELECT proname, pg_get_functiondef(oid), obj_description(oid, 'pg_proc') FROM pg_proc"
            + " WHERE pronamespace = current_schema()::regnamespace";
    List<String> installed = migrated.texts(query);
    Set<String> changed = new HashSet<>();
    wanted.texts(query).stream()
        .filter(row -> !installed.contains(row))
        .forEach(row -> changed.add(row.substring(0, row.indexOf('|'))));
    changed.retainAll(sources.routines().keySet());
    return changed;
  }

  private static Set<String> calledBy(
      String name, Map<String, String> routines, Set<String> found) {
    if (routines.containsKey(name) && found.add(name)) {
      Pattern.compile("(outbox_\\w+)\\(")
          .matcher(routines.get(name))
          .results()
          .forEach(call -> calledBy(call.group(1), routines, found));
    }
    return found;
  }

  private static List<String> names(TestDatabase database) throws SQLException {
    return MigrationChain.sharedObjects(database).stream().map(SchemaObject::name).toList();
  }

  private void writeInventory() throws IOException, SQLException {
    try (TestDatabase database = MigrationChain.emptyDatabase()) {
      database.run(sources.inSchema(sources.definitions()));
      String rows =
          MigrationChain.sharedObjects(database).stream()
              .map(MigrationWriter::row)
              .collect(joining(",\n"));
      replace(part + "_installed_objects", "(?s)(?<=\\(VALUES\n).*?(?=\n  \\))", rows);
    }
  }

  private static String row(SchemaObject object) {
    return "    ('%s', '%s', '%s')"
        .formatted(
            object.kind().name().toLowerCase(Locale.ROOT),
            object.name(),
            object.isRoutine() ? object.arguments() : String.join(", ", object.shape()));
  }

  private void writeVersion(int version) throws IOException {
    replace(part + "_installed_version", "SELECT \\d+", "SELECT " + version);
  }

  private void replace(String routine, String pattern, String text) throws IOException {
    Path source = sources.file(routine);
    Files.writeString(source, read(source).replaceFirst(pattern, Matcher.quoteReplacement(text)));
  }
}
