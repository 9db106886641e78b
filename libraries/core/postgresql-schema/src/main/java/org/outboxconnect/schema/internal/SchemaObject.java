package org.outboxconnect.schema.internal;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.outboxconnect.contract.internal.Queries;

/**
 * An object in a schema, described well enough to tell an object of Outbox Connect from a user's
 * object with the same name.
 *
 * @param arguments the argument types of a routine (a function or procedure); empty for any other
 *     object
 * @param shape for a table or view, the names of its columns; for a routine, its result type
 *     followed by the names of its parameters
 */
public record SchemaObject(Kind kind, String name, String arguments, List<String> shape) {

  /**
   * An SQL expression for the {@link #arguments} of a row of pg_proc. Its result does not depend on
   * the search path or on quote_all_identifiers.
   */
  public static final String ARGUMENTS =
      "pg_catalog.replace(pg_catalog.replace(pg_catalog.oidvectortypes(proargtypes), pg_catalog.concat(pronamespace::pg_catalog.regnamespace, '.'), ''), '\"', '')";

  private static final String NAMED =
      """
      SELECT nspname, kind, name, arguments, shape FROM pg_catalog.unnest(?::name[]) AS name, LATERAL (
        SELECT relnamespace,
          CASE WHEN relkind IN ('r', 'p') THEN 'TABLE' WHEN relkind = 'v' THEN 'VIEW' WHEN relkind IN ('i', 'I') THEN 'INDEX'
               WHEN relkind = 'S' THEN 'SEQUENCE' ELSE 'RELATION' END,
          '', ARRAY(SELECT attname::text FROM pg_catalog.pg_attribute
                    WHERE attrelid = pg_class.oid AND relkind IN ('r', 'p', 'v') AND attnum > 0 AND NOT attisdropped ORDER BY attnum)
        FROM pg_catalog.pg_class WHERE relname = name
        UNION ALL
        SELECT pronamespace, CASE prokind WHEN 'p' THEN 'PROCEDURE' ELSE 'FUNCTION' END, %s,
          pg_catalog.array_prepend((SELECT typname::text FROM pg_catalog.pg_type WHERE oid = prorettype), proargnames)
        FROM pg_catalog.pg_proc WHERE proname = name
        UNION ALL
        SELECT typnamespace, 'TYPE', '', '{}' FROM pg_catalog.pg_type WHERE typname = name AND typrelid = 0::oid
      ) AS found (oid, kind, arguments, shape)
      JOIN pg_catalog.pg_namespace USING (oid)
      ORDER BY pg_catalog.array_position(pg_catalog.current_schemas(false), nspname), nspname, name, kind, arguments COLLATE "C"
      """
          .formatted(ARGUMENTS);

  /**
   * The kind of an object. {@code RELATION} stands for the other kinds of pg_class, such as a
   * materialized view.
   */
  public enum Kind {
    TABLE,
    VIEW,
    INDEX,
    SEQUENCE,
    RELATION,
    TYPE,
    FUNCTION,
    PROCEDURE
  }

  /**
   * Returns the objects with these names, grouped by schema. The schemas on the search path come
   * first. The query needs no privileges.
   */
  public static Map<String, List<SchemaObject>> named(
      Connection connection, Collection<String> names) throws SQLException {
    String array = names.stream().distinct().collect(Collectors.joining(",", "{", "}"));
    return Queries.query(connection, NAMED, row -> Map.entry(row.getString(1), read(row)), array)
        .stream()
        .collect(
            Collectors.groupingBy(
                Map.Entry::getKey,
                LinkedHashMap::new,
                Collectors.mapping(Map.Entry::getValue, Collectors.toList())));
  }

  private static SchemaObject read(ResultSet row) throws SQLException {
    return new SchemaObject(
        Kind.valueOf(row.getString("kind")),
        row.getString("name"),
        row.getString("arguments"),
        List.of((String[]) row.getArray("shape").getArray()));
  }

  /** Whether this object is a function or a procedure. */
  public boolean isRoutine() {
    return kind == Kind.FUNCTION || kind == Kind.PROCEDURE;
  }

  /**
   * Whether this object is a table or a view. For each table or view, PostgreSQL also creates a row
   * type with the same name. A table or view therefore cannot be created if a type already has its
   * name.
   */
  public boolean isTableOrView() {
    return kind == Kind.TABLE || kind == Kind.VIEW;
  }

  /**
   * Whether this object is the one that {@code created} describes. This object has been found in
   * the database, and {@code created} describes an object that a migration creates. The two still
   * match if this object has additional columns.
   */
  public boolean matches(SchemaObject created) {
    return kind == created.kind
        && name.equals(created.name)
        && arguments.equals(created.arguments)
        && shape.containsAll(created.shape);
  }

  /** Whether PostgreSQL refuses to create the other object beside this one. */
  public boolean blocks(SchemaObject other) {
    return signature().equals(other.signature()) && (kind != Kind.TYPE || other.isTableOrView());
  }

  /** The object's name as DROP needs it, with the argument types of a routine. */
  public String signature() {
    return isRoutine() ? name + "(" + arguments + ")" : name;
  }

  @Override
  public String toString() {
    return kind.name().toLowerCase(Locale.ROOT) + " " + signature();
  }
}
