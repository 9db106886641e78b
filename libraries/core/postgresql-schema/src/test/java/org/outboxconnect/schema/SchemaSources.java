package org.outboxconnect.schema;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.outboxconnect.schema.internal.SchemaPart;

/** The files of one part in {@code schema/src}, and the SQL that is assembled from them. */
record SchemaSources(Path root, SchemaPart part) {

  /** From the comment lines before a routine to the end of its COMMENT statement. */
  private static final Pattern ROUTINE =
      Pattern.compile(
          "(?ms)(?:^--[^\n]*\n)*^CREATE (?:FUNCTION|PROCEDURE) (\\w+)\\(.*?^COMMENT ON (?:FUNCTION|PROCEDURE) \\1\\(.*?';$");

  private static final String HEADER =
      """
      -- Installs the latest %1$s in the first schema of the search_path, or changes nothing. To upgrade an existing
      -- installation, or with Flyway or Liquibase, use migrations/%1$s instead.
      --
      -- scripts/migration assembles this file from schema/src. Do not edit it.

      """;

  /** One statement, so that it is atomic. Unchecked bodies can refer to routines that follow. */
  private static final String BLOCK =
      """
      DO $schema$
      DECLARE
        home CONSTANT text := pg_catalog.quote_ident(pg_catalog.current_schema());
        checks_bodies CONSTANT text := pg_catalog.current_setting('check_function_bodies');
      BEGIN
      IF home IS NULL THEN
        RAISE invalid_schema_name USING MESSAGE = 'The search_path has no schema that this role can use.',
          HINT = 'Create the schema first, or correct search_path.';
      END IF;
      SET LOCAL check_function_bodies = off;

      %s
      PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
      END
      $schema$;
      """;

  /** The text of {@code schema/install/PART.sql}. */
  String installation() {
    List<String> steps = new ArrayList<>(definitions());
    steps.addAll(admission("ARRAY(SELECT name FROM %s_installed_objects())".formatted(part), "{}"));
    steps.addAll(texts("setup"));
    return HEADER.formatted(part) + inSchema(steps);
  }

  /** What creates the shared objects, in an order that works. */
  List<String> definitions() {
    return Stream.of("tables", part + "_\\w+", "views", "triggers")
        .flatMap(name -> texts(name).stream())
        .toList();
  }

  /** What checks new objects, and gives them their owner and privileges. */
  List<String> admission(String newNames, String routinesByRole) {
    return Stream.of(read(root.resolve("schema/src/overloads.sql")), read(file("privileges")))
        .map(sql -> sql.replace(":part", part.toString()).replace(":new_names", newNames))
        .map(sql -> sql.replace(":routines_by_role", "'" + routinesByRole + "'"))
        .toList();
  }

  /** Runs the steps with the name of the current schema in place of {@code PART_home}. */
  String inSchema(List<String> steps) {
    String execute = "EXECUTE pg_catalog.replace($source$\n%s\n$source$, '%s_home', home);\n";
    return BLOCK.formatted(
        steps.stream().map(step -> execute.formatted(step.strip(), part)).collect(joining("\n")));
  }

  /** By name, the statements that create and describe each routine. */
  Map<String, String> routines() {
    Map<String, String> routines = new LinkedHashMap<>();
    for (Path file : files(part + "_\\w+")) {
      String text = read(file);
      for (MatchResult routine : ROUTINE.matcher(text).results().toList()) {
        if (routines.put(routine.group(1), routine.group()) != null) {
          throw new IllegalStateException(
              "%s defines %s a second time. [Hint: give each routine its own name]"
                  .formatted(file, routine.group(1)));
        }
      }
      if (!ROUTINE.matcher(text).replaceAll("").replaceAll("(?m)^--.*", "").isBlank()) {
        throw new IllegalStateException(
            "%s has SQL that is not a routine with its comment. [Hint: write CREATE FUNCTION name(...) without OR REPLACE, and then COMMENT ON FUNCTION name(types)]"
                .formatted(file));
      }
    }
    return routines;
  }

  Path file(String name) {
    return files(name).get(0);
  }

  private List<String> texts(String name) {
    return files(name).stream().map(SchemaSources::read).toList();
  }

  /** The subject "writing" comes first, because other tables are defined like the outbox. */
  private List<Path> files(String name) {
    try (Stream<Path> all = Files.walk(root.resolve("schema/src"))) {
      return all.filter(file -> file.getFileName().toString().matches(name + "\\.sql"))
          .filter(file -> file.getParent().endsWith("inbox") == (part == SchemaPart.INBOX))
          .sorted(
              Comparator.comparing((Path file) -> !file.getParent().endsWith("writing"))
                  .thenComparing(Path::toString))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Without the byte order mark and the line ends that an editor on Windows may add. */
  static String read(Path file) {
    try {
      return Files.readString(file).replace("\r\n", "\n").replaceFirst("^\\x{FEFF}", "");
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read " + file + " as UTF-8", e);
    }
  }
}
