package org.outboxconnect.operations.internal.server;

import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.CommandException;

/** Reads the outboxes of the installation on the search path. */
public final class Registry {

  /** The hint for a registry without rows. */
  public static final String EMPTY =
      "run `outboxctl recover`, which registers the outboxes again after a TRUNCATE";

  private static final String OUTBOXES =
      """
      SELECT format('%I.%I', nspname, relname) AS quoted, nspname || '.' || relname AS plain, entry.*, (
        SELECT count(*) FROM generate_series(0, shards - 1) AS shard JOIN pg_publication_tables
          ON pubname = (CASE shards WHEN 1 THEN publication ELSE concat_ws('_', publication, shards, shard) END)::name
        WHERE schemaname = nspname AND tablename = relname) AS published
      FROM (SOURCE) AS entry (id, relay, slot, publication, shards, had_slot, retired, messages)
      JOIN pg_class ON pg_class.oid = id JOIN pg_namespace ON pg_namespace.oid = relnamespace
      JOIN pg_attribute ON attrelid = id AND attname = 'position' AND attidentity <> ''
      ORDER BY 1
      """;

  private static final String REGISTERED =
      """
      SELECT outbox_table::oid, relay, slot_name, publication_name, shards,
        relay <> 'polling' AND (relay = 'cdc' OR possible_gap IS NOT NULL OR retired_after IS NOT NULL OR %s),
        retired_after IS NOT NULL, messages_until = 'infinity'
      FROM outbox_registry
      """;

  /** Before V5, the names are in the comment of a generated function. */
  private static final String BEFORE_V5 =
      """
      SELECT DISTINCT ON (1) class.oid, 'unknown', coalesce(names[1], 'outbox'), coalesce(names[2], 'outbox'), coalesce(names[3], '1')::integer,
        class.oid IN (SELECT outbox_table::oid FROM outbox_marks UNION ALL
          SELECT prrelid FROM pg_publication_rel JOIN pg_publication AS publication ON publication.oid = prpubid
          WHERE starts_with(pubname, coalesce(names[2], 'outbox'))),
        false, false
      FROM pg_class AS class JOIN pg_proc AS emit ON pronamespace = relnamespace AND proname = relname || '_emit',
      regexp_match(obj_description(emit.oid, 'pg_proc'),
        'while slot "([a-z0-9_]+)" of this database can be read and publication "(.*)" has the table(?:, in each of ([0-9]+) shards)?, and') AS names
      WHERE strpos(prosrc, format('coalesce(given.id, %I.outbox_uuidv7()', current_schema())) > 0
      ORDER BY 1, names NULLS LAST
      """;

  /**
   * The generated write functions check each shard's slot and publication, unless they keep every
   * row.
   */
  private static final String GENERATED =
      """
      SELECT class.oid, CASE WHEN count(names) = 0 AND outbox_parked_table(class.oid::regclass) IS NOT NULL THEN 'polling' ELSE 'unknown' END,
        coalesce(regexp_replace(min(names[1]), '_' || nullif(count(DISTINCT names), 1) || '_0$', ''), min(names[1]), 'outbox'),
        coalesce(regexp_replace(min(names[2]), '_' || nullif(count(DISTINCT names), 1) || '_0$', ''), min(names[2]), 'outbox'),
        greatest(count(DISTINCT names), 1)::integer, false, false, false
      FROM pg_class AS class JOIN pg_proc ON pronamespace = relnamespace AND proname::text IN (relname || '_write', relname || '_append')
      LEFT JOIN regexp_matches(prosrc, $$outbox_(?:slot_check|shard_obstacle)[(]'(?:[^']|'')*'::regclass, '([a-z0-9_]+)'::text, '([^']*)'::text$$, 'g') AS names ON true
      WHERE NOT EXISTS (SELECT FROM outbox_registry) AND starts_with(prosrc, '-- Made by outbox_create')
      GROUP BY class.oid
      HAVING bool_or(strpos(prosrc, format('coalesce(given.id, %I.outbox_uuidv7()', current_schema())) > 0)
      """;

  /** It reads the list of names from the function's text, because few roles may call it. */
  private static final String HAS_SPLIT_OWNERS =
      """
      SELECT true FROM pg_class AS class, pg_proc AS list
      WHERE list.oid = to_regproc('outbox_object_names') AND relnamespace = list.pronamespace AND relkind IN ('r', 'v')
        AND relname = ANY (substring(list.prosrc FROM '[{].*[}]')::name[]) AND NOT pg_has_role(list.proowner, relowner, 'USAGE')
        AND NOT EXISTS (SELECT FROM pg_proc WHERE pronamespace = relnamespace AND proname = relname)
      """;

  private Registry() {}

  /** Whether the functions cannot use some of their tables, which belong to another role. */
  public static boolean hasSplitOwners(PostgresDatabase database) throws SQLException {
    return database.holds(HAS_SPLIT_OWNERS);
  }

  /** Refuses if {@link #hasSplitOwners}. */
  public static void requireOneOwner(PostgresDatabase database) throws SQLException {
    if (hasSplitOwners(database)) {
      throw CommandException.refused(
          "The outbox's functions and tables have different owners, so writes fail. The admin/1_roles.sql of an earlier release causes that",
          "run `outboxctl install`, which repairs the owners");
    }
  }

  /** The registered outboxes. Only a role that can read the marks learns of every former slot. */
  public static List<Outbox> all(PostgresDatabase database) throws SQLException {
    boolean seesMarks = database.holds("SELECT has_table_privilege('outbox_marks', 'SELECT')");
    return read(
        database,
        REGISTERED.formatted(
            seesMarks ? "outbox_table IN (SELECT outbox_table FROM outbox_marks)" : "false"));
  }

  /** The outboxes of a schema version, which may be older than the registry. */
  public static List<Outbox> all(PostgresDatabase database, int version) throws SQLException {
    return version >= 5 ? all(database) : version >= 2 ? read(database, BEFORE_V5) : List.of();
  }

  /** The outboxes that an emptied registry has lost, as their write functions describe them. */
  public static List<Outbox> lost(PostgresDatabase database) throws SQLException {
    return database.holds("SELECT EXISTS (SELECT FROM outbox_registry)")
        ? List.of()
        : read(database, GENERATED);
  }

  private static List<Outbox> read(PostgresDatabase database, String source) throws SQLException {
    return database.query(OUTBOXES.replace("SOURCE", source), Outbox::read);
  }

  /**
   * The outbox with this name, or all outboxes for null. Puts our functions on the search path.
   *
   * @throws CommandException if there is none
   */
  public static List<Outbox> find(PostgresDatabase database, @Nullable String name) throws SQLException {
    if (database.locate("outbox_registry").isEmpty()) {
      throw CommandException.refused(
          "Database [%s] has no outbox, or one of an older version".formatted(database.url()),
          "check --url and --schema, or run `outboxctl install`");
    }
    requireOneOwner(database);
    List<Outbox> all = all(database);
    if (all.isEmpty()) {
      throw CommandException.refused("No outbox is registered", EMPTY);
    } else if (name == null) {
      return all;
    }
    String table = database.qualify(name);
    List<Outbox> found = all.stream().filter(outbox -> outbox.table().equals(table)).toList();
    if (found.isEmpty()) {
      throw CommandException.usage(
          "[%s] is not a registered outbox".formatted(name), "use one of " + tables(all));
    }
    return found;
  }

  /** The schema of its functions, quoted for SQL. */
  public static String home(PostgresDatabase database) throws SQLException {
    return String.valueOf(
        database.text(
            "SELECT relnamespace::regnamespace FROM pg_class WHERE oid = 'outbox_registry'::regclass"));
  }

  static List<String> tables(List<Outbox> outboxes) {
    return outboxes.stream().map(Outbox::table).toList();
  }
}
