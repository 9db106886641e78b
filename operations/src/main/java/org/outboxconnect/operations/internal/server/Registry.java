package org.outboxconnect.operations.internal.server;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.contract.internal.postgresql.LogicalDecoding;

/**
 * Lists the outboxes in the table {@code outbox_registry}. If the database has several
 * installations of Outbox Connect, this class reads the installation whose schema is on the
 * connection's search path.
 */
public final class Registry {

  /** The first schema version in which the write functions keep each event as a row. */
  public static final int CONVERTED_VERSION = 37;

  /** The first schema version in which no writer can remove the row of an undelivered event. */
  public static final int KEPT_VERSION = 46;

  private static final String OUTBOXES =
      """
      SELECT format('%I.%I', nspname, relname) AS quoted, entry.*, (
        SELECT count(*) FROM generate_series(0, shards - 1) AS shard JOIN pg_publication_tables
          ON pubname = (CASE shards WHEN 1 THEN publication ELSE concat_ws('_', publication, shards, shard) END)::name
        WHERE schemaname = nspname AND tablename = relname) AS published
      FROM (SOURCE) AS entry (id, relay, slot, publication, shards, had_slot)
      JOIN pg_class ON pg_class.oid = id JOIN pg_namespace ON pg_namespace.oid = relnamespace
      JOIN pg_attribute ON attrelid = id AND attname = 'position' AND attidentity <> ''
      ORDER BY 1
      """;

  private static final String REGISTERED =
      """
      SELECT outbox_table::oid, relay, slot_name, publication_name, shards,
        relay <> 'polling' AND (relay = 'cdc' OR possible_gap IS NOT NULL OR %s)
      FROM outbox_registry
      """;

  /**
   * Reads the outboxes of an installation whose schema version is below V5. Those versions have no
   * registry, and keep the slot and publication names in the SQL comment of the function {@code
   * <table>_emit}, which is generated for each outbox.
   */
  private static final String BEFORE_V5 =
      """
      SELECT DISTINCT ON (1) class.oid, 'unknown', coalesce(names[1], 'outbox'), coalesce(names[2], 'outbox'), coalesce(names[3], '1')::integer,
        class.oid IN (SELECT outbox_table::oid FROM outbox_marks UNION ALL
          SELECT prrelid FROM %s AS entry JOIN pg_publication AS publication ON publication.oid = prpubid
          WHERE starts_with(pubname, coalesce(names[2], 'outbox')))
      FROM pg_class AS class JOIN pg_proc AS emit ON pronamespace = relnamespace AND proname = relname || '_emit',
      regexp_match(obj_description(emit.oid, 'pg_proc'),
        'while slot "([a-z0-9_]+)" of this database can be read and publication "(.*)" has the table(?:, in each of ([0-9]+) shards)?, and') AS names
      WHERE strpos(prosrc, format('coalesce(given.id, %%I.outbox_uuidv7()', current_schema())) > 0
      ORDER BY 1, names NULLS LAST
      """
          .formatted(LogicalDecoding.LISTED_TABLES);

  /**
   * Reconstructs the outboxes from their generated functions {@code <table>_names}. The query reads
   * the source of such a function, because the current role may not be allowed to call it.
   */
  private static final String NAMED =
      """
      SELECT class.oid, CASE WHEN (names -> 'is_polled')::boolean THEN 'polling' ELSE 'unknown' END,
        names ->> 'slot', names ->> 'publication', (names -> 'shards')::integer, false
      FROM pg_class AS class JOIN pg_proc ON pronamespace = relnamespace AND proname::text = relname || '_names' AND starts_with(prosrc, '-- Made by outbox_create'),
      regexp_match(prosrc, $$SELECT +(E?)'(.*)'::jsonb$$) AS literal,
      CAST(replace(CASE literal[1] WHEN 'E' THEN replace(literal[2], repeat(chr(92), 2), chr(92)) ELSE literal[2] END, $$''$$, $$'$$) AS jsonb) AS names
      WHERE EXISTS (
        SELECT FROM pg_proc AS append WHERE append.pronamespace = relnamespace AND append.proname::text = relname || '_append'
          AND strpos(append.prosrc, format('coalesce(given.id, %I.outbox_uuidv7()', current_schema())) > 0)
      """;

  /**
   * Reconstructs the outboxes of a schema before V37 from the source of their write functions. That
   * source contains the names of each shard's slot and publication, because the functions check
   * them. Under polling, the functions have no such check, and the query returns the default names.
   */
  private static final String BEFORE_V37 =
      """
      SELECT class.oid, CASE WHEN count(names) = 0 AND outbox_parked_table(class.oid::regclass) IS NOT NULL THEN 'polling' ELSE 'unknown' END,
        coalesce(regexp_replace(min(names[1]), '_' || nullif(count(DISTINCT names), 1) || '_0$', ''), min(names[1]), 'outbox'),
        coalesce(regexp_replace(min(names[2]), '_' || nullif(count(DISTINCT names), 1) || '_0$', ''), min(names[2]), 'outbox'),
        greatest(count(DISTINCT names), 1)::integer, false
      FROM pg_class AS class JOIN pg_proc ON pronamespace = relnamespace AND proname::text IN (relname || '_write', relname || '_append')
      LEFT JOIN regexp_matches(prosrc, $$outbox_(?:slot_check|shard_obstacle)[(]'(?:[^']|'')*'::regclass, '([a-z0-9_]+)'::text, '([^']*)'::text$$, 'g') AS names ON true
      WHERE starts_with(prosrc, '-- Made by outbox_create')
      GROUP BY class.oid
      HAVING bool_or(strpos(prosrc, format('coalesce(given.id, %I.outbox_uuidv7()', current_schema())) > 0)
      """;

  private Registry() {}

  /** Returns the registered outboxes. Before V37, a mark also shows that one has had a slot. */
  public static List<Outbox> all(PostgresDatabase database) throws SQLException {
    boolean hasMarks =
        !isConverted(database)
            && database.holds("SELECT has_table_privilege('outbox_marks', 'SELECT')");
    return read(
        database,
        REGISTERED.formatted(
            hasMarks ? "outbox_table IN (SELECT outbox_table FROM outbox_marks)" : "false"));
  }

  /** Whether the installation has V37, which drops the table {@code outbox_marks}. */
  public static boolean isConverted(PostgresDatabase database) throws SQLException {
    return !database.holds(
        "SELECT true FROM pg_class AS registry JOIN pg_class AS marks USING (relnamespace) WHERE registry.oid = to_regclass('outbox_registry') AND marks.relname = 'outbox_marks' AND marks.relkind = 'r'");
  }

  /** Returns the registered outbox with this table name. The name must include the schema. */
  public static Outbox get(PostgresDatabase database, String table) throws SQLException {
    return all(database).stream()
        .filter(each -> each.table().equals(table))
        .findFirst()
        .orElseThrow();
  }

  /**
   * Returns the outboxes of a schema that has the given version. This also works for a version
   * before V5, which has no registry.
   */
  public static List<Outbox> all(PostgresDatabase database, int version) throws SQLException {
    return version >= 5 ? all(database) : version >= 2 ? read(database, BEFORE_V5) : List.of();
  }

  /**
   * If the registry has been emptied, returns the outboxes that it listed, reconstructed from their
   * generated functions. Returns an empty list if the registry has rows.
   */
  public static List<Outbox> lost(PostgresDatabase database) throws SQLException {
    return database.holds("SELECT EXISTS (SELECT FROM outbox_registry)")
        ? List.of()
        : read(database, isConverted(database) ? NAMED : BEFORE_V37);
  }

  private static List<Outbox> read(PostgresDatabase database, String source) throws SQLException {
    return database.query(OUTBOXES.replace("SOURCE", source), Outbox::read);
  }

  /** Returns the schema of the installation's functions, quoted for SQL. */
  public static String home(PostgresDatabase database) throws SQLException {
    return String.valueOf(
        database.text(
            "SELECT relnamespace::regnamespace FROM pg_class WHERE oid = 'outbox_registry'::regclass"));
  }
}
