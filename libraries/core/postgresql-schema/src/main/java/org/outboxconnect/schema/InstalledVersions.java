package org.outboxconnect.schema;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.schema.internal.SchemaHistory;
import org.outboxconnect.schema.internal.SchemaObject;
import org.outboxconnect.schema.internal.SchemaPart;

/**
 * Finds the installations of the outbox or the inbox, and their versions. An installation is a
 * schema in which the migrations ran. This class reads only PostgreSQL's catalog, which every role
 * may read.
 */
final class InstalledVersions {

  /**
   * Finds the version that each installation states in its function {@code
   * outbox_installed_version} or {@code inbox_installed_version}. It reads the function's source,
   * because calling the function would need privileges.
   */
  private static final String STATED =
      """
      SELECT nspname, stated[1]::integer
      FROM pg_catalog.pg_proc JOIN pg_catalog.pg_namespace ON pg_namespace.oid = pronamespace,
        pg_catalog.regexp_match(prosrc, 'SELECT ([0-9]{1,9}) -- of Outbox Connect') AS stated
      WHERE proname = ?::name AND pronargs = 0 AND stated IS NOT NULL
      """;

  /**
   * Finds an inbox of version 1, which has no functions, by the name of a constraint on its table.
   * The columns would not be enough, because a hand-written inbox can have the same three columns.
   */
  private static final String FIRST_INBOX =
      """
      SELECT nspname FROM pg_catalog.pg_constraint
      JOIN pg_catalog.pg_class ON pg_class.oid = conrelid JOIN pg_catalog.pg_namespace ON pg_namespace.oid = relnamespace
      WHERE conname = ?::name AND relname = 'inbox'
      """;

  private InstalledVersions() {}

  /**
   * Returns the installed version for each schema that has an installation. The schemas on the
   * search path come first. A version that is newer than this release knows is reported as the
   * latest known version.
   */
  static Map<String, Integer> read(Connection connection, SchemaPart part) throws SQLException {
    List<String> names =
        Stream.concat(part.markers().stream(), part.mainTables().stream()).toList();
    Map<String, List<SchemaObject>> candidates = SchemaObject.named(connection, names);
    Map<String, Integer> stated = stated(connection, part);
    List<String> withConstraint =
        part == SchemaPart.INBOX
            ? Queries.query(connection, FIRST_INBOX, row -> row.getString(1), part.markers().get(0))
            : List.of();

    Map<String, Integer> versions = new LinkedHashMap<>();
    candidates.forEach((schema, objects) -> {
      List<SchemaObject> ours = objects.stream().filter(SchemaHistory::knows).toList();
      // An installation has both tables and functions. Functions alone are left over from an
      // installation whose tables were dropped, and tables alone are copies that a user has
      // made.
      boolean hasTable =
          ours.stream()
              .filter(SchemaObject::isTableOrView)
              .map(SchemaObject::name)
              .anyMatch(part.mainTables()::contains);
      boolean hasFunction = ours.stream().anyMatch(SchemaObject::isRoutine);
      if (hasTable && (hasFunction || withConstraint.contains(schema))) {
        int marked = marked(part, ours);
        // An early version is recognized by its marker, which is an object that no version
        // before it creates. A later version has no marker of its own, and states its number in
        // a function (see STATED). An installation of a later version always contains the
        // marker of the last early version too. So use the stated number only if that marker
        // exists. Without the marker, the function must be left over from another installation.
        int version = marked < part.markers().size() ? marked : stated.getOrDefault(schema, marked);
        versions.put(schema, Math.min(version, part.latest()));
      }
    });
    return versions;
  }

  private static Map<String, Integer> stated(Connection connection, SchemaPart part)
      throws SQLException {
    return Queries.query(
            connection,
            STATED,
            row -> Map.entry(row.getString(1), row.getInt(2)),
            part + "_installed_version")
        .stream()
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  private static int marked(SchemaPart part, List<SchemaObject> ours) {
    return ours.stream()
        .mapToInt(object -> part.markers().indexOf(object.name()) + 1)
        .reduce(1, Math::max);
  }
}
