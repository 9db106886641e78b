package org.outboxconnect.schema;

import java.util.stream.Collectors;
import org.outboxconnect.schema.internal.SchemaObject;
import org.outboxconnect.schema.internal.SchemaPart;

/**
 * Removes <i>leftovers</i>: the functions that remain when all tables of an installed outbox or
 * inbox have been dropped, for example by Liquibase's {@code drop-first}. Leftovers do not count as
 * an installation, and they are removed when the schema is installed again from scratch.
 */
final class Leftovers {

  /**
   * The block that drops the leftovers. A user's function can have the same signature as a function
   * of Outbox Connect. The block therefore drops nothing unless two specific private functions of
   * Outbox Connect exist, which proves that there was an installation. The block does not use
   * CASCADE, so it fails instead of dropping anything of the user's.
   */
  private static final String REMOVAL =
      """
      -- Removes the functions that remain if a tool has dropped the tables of an earlier installation.
      DO $block$
      DECLARE
        home CONSTANT oid := (SELECT oid FROM pg_catalog.pg_namespace WHERE nspname = pg_catalog.current_schema());
      BEGIN
        IF (SELECT pg_catalog.count(*) = 2 FROM pg_catalog.pg_proc WHERE pronamespace = home AND {signature} IN ({proof}))
            AND NOT EXISTS (SELECT FROM pg_catalog.pg_class WHERE relnamespace = home AND relkind IN ('r', 'p') AND relname = ANY ('{{tables}}')) THEN
          IF EXISTS (SELECT FROM pg_catalog.pg_class JOIN pg_catalog.pg_attribute ON attrelid = oid
                     WHERE relnamespace = home AND relname = '{part}_status' AND relkind = 'v' AND attname = 'possible_gap_at') THEN
            DROP VIEW {part}_status;
          END IF;
          EXECUTE (
            SELECT pg_catalog.concat('DROP ROUTINE ', pg_catalog.string_agg(oid::pg_catalog.regprocedure::text, ', '))
            FROM pg_catalog.pg_proc WHERE pronamespace = home AND (
              pg_catalog.starts_with(proname, '{part}_') AND pg_catalog.starts_with(prosrc, '-- Made by {part}_create')
              OR {signature} IN ({routines})));
        END IF;
      END
      $block$;
      """;

  private Leftovers() {}

  /**
   * Returns SQL that drops the leftovers from the current schema, and does nothing if there are
   * none.
   */
  static String removal(SchemaPart part) {
    String proof =
        part == SchemaPart.INBOX
            ? "'inbox_empty_partition(timestamp with time zone)', 'inbox_unpark_applied(timestamp with time zone)'"
            : "'outbox_create_table(regclass, text, text)', 'outbox_refuse_trigger(text, bigint, bigint)'";
    String routines =
        part.history().created().stream()
            .filter(SchemaObject::isRoutine)
            .map(routine -> "'" + routine.signature() + "'")
            .distinct()
            .collect(Collectors.joining(", "));
    return REMOVAL
        .replace(
            "{signature}", "pg_catalog.concat(proname, '(', " + SchemaObject.ARGUMENTS + ", ')')")
        .replace("{proof}", proof)
        .replace("{tables}", String.join(",", part.mainTables()))
        .replace("{part}", part.toString())
        .replace("{routines}", routines);
  }
}
