package org.outboxconnect.operations.internal.server;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A login role that a backup might use to run {@code pg_dump}. In this class, "our tables" are the
 * tables that Outbox Connect has created, and "the user's tables" are all others. A role counts as
 * a possible backup role if it can read all of the user's tables. Such a role also needs to read
 * our tables, because a single unreadable table makes the whole dump fail.
 *
 * @param name the role's name, quoted for SQL
 * @param unreadable those of our tables and sequences that the role cannot read
 */
public record DumpRole(String name, boolean ownsDatabase, List<Relation> unreadable) {

  /**
   * A table or sequence.
   *
   * @param name the relation's name with its schema, quoted for SQL
   */
  public record Relation(String schema, String name) {}

  /**
   * Finds the login roles that can read all of the user's tables. For each role, the query also
   * lists those of our tables and sequences that the role cannot read. If the user has no tables,
   * every role would qualify, so the query then returns only the database's owner.
   */
  private static final String ALL =
      """
      WITH ours (id) AS (SELECT unnest(?::text[]::oid[])),
      dumped AS (
        SELECT class.oid, relnamespace, nspname, format('%I.%I', nspname, relname) AS name,
          class.oid IN (TABLE ours) OR relkind = 'S' AND class.oid IN (
            SELECT objid FROM pg_depend
            WHERE classid = 'pg_class'::regclass AND refclassid = 'pg_class'::regclass AND refobjid IN (TABLE ours)) AS is_ours
        FROM pg_class AS class JOIN pg_namespace ON pg_namespace.oid = relnamespace
        WHERE relkind IN ('r', 'p', 'S') AND nspname !~ '^(pg_|information_schema$)'
          AND class.oid NOT IN (SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND deptype = 'e'))
      SELECT quote_ident(rolname), login.oid = datdba, coalesce(schemas, '{}'), coalesce(names, '{}')
      FROM pg_roles AS login JOIN pg_database ON datname = current_database(), LATERAL (
        SELECT array_agg(nspname::text ORDER BY name), array_agg(name ORDER BY name) FROM dumped
        WHERE is_ours AND NOT (has_table_privilege(login.oid, dumped.oid, 'SELECT') AND has_schema_privilege(login.oid, relnamespace, 'USAGE'))
      ) AS unreadable (schemas, names)
      WHERE rolcanlogin AND NOT rolsuper AND NOT pg_has_role(login.oid, 'pg_read_all_data', 'USAGE')
        AND has_database_privilege(login.oid, current_database(), 'CONNECT')
        AND (login.oid = datdba OR EXISTS (SELECT FROM dumped WHERE NOT is_ours))
        AND NOT EXISTS (
          SELECT FROM dumped
          WHERE NOT is_ours AND NOT (has_table_privilege(login.oid, dumped.oid, 'SELECT') AND has_schema_privilege(login.oid, relnamespace, 'USAGE')))
      ORDER BY 1
      """;

  /**
   * Returns the roles that can dump the user's tables, except superusers and members of {@code
   * pg_read_all_data}, which need no grant.
   */
  public static List<DumpRole> all(PostgresDatabase database, Tables tables) throws SQLException {
    List<String> ours = tables.ours().stream().map(table -> Long.toString(table.oid())).toList();
    return database.query(ALL, DumpRole::read, ours);
  }

  private static DumpRole read(ResultSet row) throws SQLException {
    String[] schemas = (String[]) row.getArray(3).getArray();
    String[] names = (String[]) row.getArray(4).getArray();
    List<Relation> unreadable = new ArrayList<>();
    for (int i = 0; i < names.length; i++) {
      unreadable.add(new Relation(schemas[i], names[i]));
    }
    return new DumpRole(row.getString(1), row.getBoolean(2), unreadable);
  }

  /** Returns a warning that says why the role's dump fails now, with the grant that repairs it. */
  public String warning(Tables tables) {
    List<String> grants = new ArrayList<>();
    for (String schema : unreadable.stream().map(Relation::schema).distinct().toList()) {
      grants.add(tables.hasOnlyOurs(schema) ? grantOnAllIn(schema) : grantOnOursIn(schema));
    }
    return "Role %s can read all of your tables, but not all of ours, so its pg_dump fails. %s"
        .formatted(name, hint(String.join("; ", grants), ""));
  }

  /**
   * Returns a warning that the role's dump will fail once the current {@code outboxctl} command has
   * finished, because the role will then lack access to our tables in the given schema. The warning
   * includes the grant that repairs the dump.
   */
  public String warningOfNew(String schema) {
    return "Role %s can dump this database, but its pg_dump will fail at our tables in schema %s, until it gets a grant on them. %s"
        .formatted(name, schema, hint(grantOnAllIn(schema), " after this command"));
  }

  /** Returns the same warning for a single new table. */
  public String warningOfNew(Relation table) {
    return "Role %s can dump this database, but its pg_dump will fail at table %s, until it gets a grant on it. [Hint: if it makes backups and may read the events' payloads, run `%s` after this command]"
        .formatted(
            name,
            table.name,
            new DumpRole(name, ownsDatabase, List.of(table)).grantOnOursIn(table.schema));
  }

  private static String hint(String grant, String when) {
    return "[Hint: if it makes backups and may read the events' payloads, run `%s`%s; that also covers later tables and partitions]"
        .formatted(grant, when);
  }

  private String grantOnAllIn(String schema) {
    return "GRANT USAGE ON SCHEMA %1$s TO %2$s; GRANT SELECT ON ALL TABLES IN SCHEMA %1$s TO %2$s; GRANT SELECT ON ALL SEQUENCES IN SCHEMA %1$s TO %2$s"
        .formatted(Sql.identifier(schema), name);
  }

  /**
   * Returns a grant that lists our tables and sequences by name. This form is for a schema that
   * also contains the user's tables. {@code ON ALL TABLES} would include the user's tables, and an
   * administrator who is not a superuser may be unable to grant access to them.
   */
  private String grantOnOursIn(String schema) {
    String names =
        unreadable.stream()
            .filter(relation -> relation.schema.equals(schema))
            .map(Relation::name)
            .collect(Collectors.joining(", "));
    return "GRANT USAGE ON SCHEMA %1$s TO %2$s; GRANT SELECT ON %3$s TO %2$s"
        .formatted(Sql.identifier(schema), name, names);
  }
}
