package org.outboxconnect.schema;

import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The functions of an installation whose tables have all been dropped, as by Liquibase's {@code
 * drop-first}. They do not count as an installation, and a first installation removes them.
 */
final class Leftovers {

  /** From this version on, every installation has one of the {@link #tables}. */
  static final int FIRST_VERSION = 3;

  private static final Pattern ROUTINE =
      Pattern.compile(
          "(?m)^(?:CREATE (?:OR REPLACE )?(?:FUNCTION|PROCEDURE)|ALTER FUNCTION .* RENAME TO) (\\w+)");

  /** Without CASCADE, so that it fails instead of dropping anything of the user's. */
  private static final String REMOVAL =
      """
      DO $block$
      DECLARE
        home CONSTANT oid := (SELECT oid FROM pg_catalog.pg_namespace WHERE nspname = pg_catalog.current_schema());
      BEGIN
        IF EXISTS (SELECT FROM pg_catalog.pg_proc WHERE pronamespace = home AND proname = '%s')
            AND NOT EXISTS (SELECT FROM pg_catalog.pg_class WHERE relnamespace = home AND relname = ANY ('%s')) THEN
          EXECUTE (SELECT pg_catalog.concat('DROP ROUTINE ', pg_catalog.string_agg(oid::pg_catalog.regprocedure::text, ', '))
                   FROM pg_catalog.pg_proc WHERE pronamespace = home AND (proname = ANY ('{%s}')
                     OR pg_catalog.starts_with(proname, '%s') AND pg_catalog.starts_with(prosrc, '-- Made by outbox_')));
        END IF;
      END
      $block$;
      """;

  private Leftovers() {}

  /** An array literal. While one of these tables exists, the installation may have data. */
  static String tables(SchemaScripts part) {
    return part == SchemaScripts.INBOX
        ? "{inbox,inbox_progress,inbox_attempt,inbox_parked}"
        : "{outbox,outbox_marks,outbox_registry}";
  }

  /** Drops them from the current schema, and does nothing if there are none. */
  static String removal(SchemaScripts part) {
    boolean isInbox = part == SchemaScripts.INBOX;
    return REMOVAL.formatted(
        isInbox ? "inbox_first_id" : "outbox_parked_table",
        tables(part),
        part.scripts().stream()
            .flatMap(script -> ROUTINE.matcher(script.text()).results())
            .map(match -> match.group(1))
            .distinct()
            .collect(Collectors.joining(",")),
        isInbox ? "inbox_" : "outbox_");
  }
}
