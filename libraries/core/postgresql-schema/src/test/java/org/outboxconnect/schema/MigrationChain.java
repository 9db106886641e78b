package org.outboxconnect.schema;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.outboxconnect.schema.internal.SchemaObject;

/** Applies migration files to a database of its own, and records what each of them creates. */
final class MigrationChain implements AutoCloseable {

  /** Not public, so that a source which names its schema does not work by accident. */
  static final String SCHEMA = "generated_here";

  private static final String WITHOUT_WRITE_FUNCTIONS =
      """
      SELECT relname, oid FROM pg_class WHERE relnamespace = current_schema()::regnamespace
      UNION ALL
      SELECT proname, oid FROM pg_proc WHERE pronamespace = current_schema()::regnamespace AND prosrc !~ '(?n)^-- Made by outbox_create'
      """;

  final TestDatabase database = emptyDatabase();
  private final Set<String> known = new HashSet<>();
  private final StringBuilder history =
      new StringBuilder(
          "# What each migration creates: kind, name, argument types and shape. scripts/migration writes this file.\n");

  MigrationChain(List<Path> files) throws SQLException {
    for (Path file : files) {
      apply(file);
    }
  }

  static TestDatabase emptyDatabase() throws SQLException {
    TestDatabase database = TestDatabase.empty(19);
    database.run("CREATE SCHEMA " + SCHEMA, "SET search_path = " + SCHEMA);
    return database;
  }

  static List<Path> files(SchemaSources sources) throws IOException {
    try (Stream<Path> files =
        Files.list(sources.root().resolve("schema/migrations/" + sources.part()))) {
      return files
          .filter(file -> file.toString().endsWith(".sql"))
          .sorted(
              Comparator.comparingInt(
                  file -> Integer.parseInt(file.getFileName().toString().replaceAll("^V|_.*", ""))))
          .toList();
    }
  }

  static Path historyFile(SchemaSources sources) {
    return sources
        .root()
        .resolve(
            "libraries/core/postgresql-schema/src/main/resources/org/outboxconnect/schema/%s-history.txt"
                .formatted(sources.part()));
  }

  /** What belongs in the inventory, which omits the objects of each single outbox. */
  static List<SchemaObject> sharedObjects(TestDatabase database) throws SQLException {
    return describe(database, database.texts(WITHOUT_WRITE_FUNCTIONS)).stream()
        .filter(object -> object.isRoutine() || object.isTableOrView())
        .filter(object -> !object.name().matches("outbox|outbox_parked"))
        .toList();
  }

  private static List<SchemaObject> describe(TestDatabase database, List<String> rows)
      throws SQLException {
    List<String> names = rows.stream().map(row -> row.substring(0, row.indexOf('|'))).toList();
    return SchemaObject.named(database.admin(), names).getOrDefault(SCHEMA, List.of());
  }

  void apply(Path file) throws SQLException {
    String sql = SchemaSources.read(file);
    database.run(sql);
    history.append(file.getFileName()).append('\n');
    List<String> added =
        database.texts(WITHOUT_WRITE_FUNCTIONS).stream().filter(known::add).toList();
    for (SchemaObject object : describe(database, added)) {
      // For an index or sequence that the file does not name, PostgreSQL chooses a free name.
      if (object.isTableOrView() || sql.contains(object.name())) {
        history.append(
            "  %s|%s|%s|%s\n"
                .formatted(
                    object.kind(),
                    object.name(),
                    object.arguments(),
                    String.join(" ", object.shape())));
      }
    }
  }

  /** The text of the file that {@code SchemaHistory} reads. */
  String history() {
    return history.toString();
  }

  @Override
  public void close() throws SQLException {
    database.close();
  }
}
