package org.outboxconnect.operations.internal.server;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.schema.internal.Namesakes;
import org.outboxconnect.schema.internal.SchemaObject;
import org.outboxconnect.schema.internal.SchemaPart;

/**
 * A list of the tables of a database, which shows for each table whether it is "ours". A table is
 * ours if an installation of Outbox Connect has created it. Reading this list from the database
 * needs no privilege.
 */
public record Tables(List<Table> all) {

  /** One table or partition. Its schema and its name are spelled as in PostgreSQL's catalog. */
  public record Table(long oid, String schema, String name, boolean isOurs) {

    /** Returns schema.table without quotes, as Debezium's filters see it. */
    public String plainName() {
      return schema + "." + name;
    }
  }

  /**
   * Lists all tables, and whether each is ours. The two parameters are parallel arrays that hold
   * the schema and the name of each table that the migrations of Outbox Connect create.
   */
  private static final String ALL =
      """
      WITH outboxes AS (
        SELECT class.oid, relnamespace, relname, relowner FROM pg_class AS class
        JOIN pg_proc ON pronamespace = relnamespace AND proname = (relname || '_append')::name
        WHERE starts_with(prosrc, '-- Made by outbox_create')),
      parents AS (
        SELECT pg_class.oid FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
        WHERE (nspname, relname) IN (SELECT * FROM unnest(?::name[], ?::name[]))
        UNION SELECT oid FROM outboxes
        UNION SELECT parked.oid FROM outboxes JOIN pg_class AS parked USING (relnamespace, relowner)
        WHERE parked.relname = (outboxes.relname || '_parked')::name
          AND ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = parked.oid) @> '{event_id, attempts, first_at, last_at, state}')
      SELECT class.oid::bigint, nspname, relname,
        class.oid IN (TABLE parents UNION SELECT inhrelid FROM pg_inherits WHERE inhparent IN (TABLE parents))
      FROM pg_class AS class JOIN pg_namespace ON pg_namespace.oid = relnamespace
      WHERE relkind IN ('r', 'p') AND nspname !~ '^(pg_|information_schema$)' ORDER BY 2, 3
      """;

  private static final String BY_PREFIX = "(outbox|inbox)(_.*)?";

  /** Reads the tables of a database from the catalog. */
  public static Tables read(PostgresDatabase database) throws SQLException {
    List<String> schemas = new ArrayList<>();
    List<String> names = new ArrayList<>();
    for (SchemaScripts part : List.of(SchemaScripts.OUTBOX, SchemaScripts.INBOX)) {
      for (Map.Entry<String, Integer> home :
          SchemaMigrator.versions(database.connection(), part).entrySet()) {
        for (SchemaObject object :
            Namesakes.read(
                    database.connection(), SchemaPart.of(part), home.getKey(), home.getValue())
                .ours()) {
          schemas.add(home.getKey());
          names.add(object.isTableOrView() ? object.name() : "");
        }
      }
    }
    return new Tables(
        database.query(
            ALL,
            row -> new Table(row.getLong(1), row.getString(2), row.getString(3), row.getBoolean(4)),
            schemas,
            names));
  }

  /** Returns the tables that any of our installations has created. */
  public List<Table> ours() {
    return all.stream().filter(Table::isOurs).toList();
  }

  /** Whether Outbox Connect has created every table in the schema. */
  public boolean hasOnlyOurs(String schema) {
    return all.stream().noneMatch(table -> table.schema.equals(schema) && !table.isOurs);
  }

  /**
   * Returns a regular expression for Debezium's table filters. It matches all of our tables, and
   * none of the user's tables.
   */
  public String pattern() {
    return ours().stream()
        .map(Table::schema)
        .distinct()
        .map(schema -> escape(schema) + "\\." + patternIn(schema))
        .collect(Collectors.joining("|"));
  }

  /**
   * Returns the regular expression for our tables in one schema. If a schema has only our tables,
   * the expression matches every name. The schema {@code public} is an exception, because the user
   * will create tables there, even if there are none yet.
   */
  private String patternIn(String schema) {
    if (hasOnlyOurs(schema) && !schema.equals("public")) {
      return ".*";
    }
    List<Table> tables = all.stream().filter(table -> table.schema.equals(schema)).toList();
    Pattern prefixes = Pattern.compile(BY_PREFIX, Pattern.CASE_INSENSITIVE);
    if (tables.stream().allMatch(table -> table.isOurs == prefixes.matcher(table.name).matches())) {
      return BY_PREFIX;
    }
    return tables.stream()
        .filter(Table::isOurs)
        .map(table -> escape(table.name).replaceFirst("_p\\d{8}(_\\d+)?$", "_p[0-9_]+"))
        .distinct()
        .collect(Collectors.joining("|", "(", ")"));
  }

  private static String escape(String name) {
    return name.replaceAll("[\\p{Punct}&&[^_]]", "\\\\$0");
  }
}
