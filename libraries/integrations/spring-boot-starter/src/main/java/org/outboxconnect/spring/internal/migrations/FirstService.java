package org.outboxconnect.spring.internal.migrations;

import java.util.List;
import java.util.function.IntFunction;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Detects that this service is about to use an outbox that another service has created. The check
 * applies only to an outbox in a schema outside this service's search path.
 *
 * <p>If two services shared an outbox, the relay of each service would also read the records of the
 * other service. The relay does not know the other service's topics, so it would park those records
 * instead of publishing them.
 *
 * <p>A service is identified by the first schema of its search path. When the starter creates the
 * outbox, it records that schema in an SQL comment on the index {@code outbox_pkey}, because every
 * role can read comments.
 */
record FirstService(JdbcTemplate jdbc, String outboxSchema) {

  private static final String MARK = "outbox_connect.created_for_schema=";

  private static final String READ =
      """
      SELECT pg_catalog.obj_description(class.oid, 'pg_class'),
        pg_catalog.has_schema_privilege(home.oid, 'USAGE'), nspname = ANY (pg_catalog.current_schemas(false)),
        pg_catalog.pg_has_role(relowner, 'USAGE')
      FROM pg_catalog.pg_namespace AS home JOIN pg_catalog.pg_class AS class ON relnamespace = home.oid
      WHERE nspname = ? AND relname = 'outbox_pkey'\
      """;

  /**
   * Selects the first schema of the search path, which identifies this service. The query also
   * works if that schema does not exist yet, because the application may create it later during
   * startup.
   */
  private static final String OWN_SCHEMA =
      """
      SELECT CASE WHEN first IN ('$user', '') THEN coalesce(current_schema(), '')::text ELSE first END
      FROM pg_catalog.btrim(pg_catalog.split_part(pg_catalog.current_setting('search_path'), ',', 1), '" ') AS first\
      """;

  private static final String WRITE =
      "SELECT pg_catalog.format('COMMENT ON INDEX outbox_pkey IS %L', ?::text)";

  private static final String HINT =
      "[Hint: if another service uses that outbox, give this one its own with outbox.table=%1$s.outbox. Unless it has already consumed events, also set outbox.inbox.schema=%1$s. If the outbox is this service's own, set outbox.table=%2$s.outbox]";

  private record Seen(
      @Nullable String comment, boolean isUsable, boolean isOnPath, boolean isOwner) {

    @Nullable String recordedSchema() {
      return comment != null && comment.startsWith(MARK) ? comment.substring(MARK.length()) : null;
    }
  }

  /**
   * Returns a function that maps a migration's version to the SQL to run after that migration. For
   * version 1, the SQL records this service as the outbox's creator. For all other versions, the
   * SQL is empty, so an upgrade never changes the recorded creator.
   */
  IntFunction<String> record() {
    String statement = jdbc.queryForObject(WRITE, String.class, MARK + ownSchema());
    return version -> version == 1 ? statement + ";" : "";
  }

  /**
   * Refuses an outbox that was created for another service. If this service has a schema of its
   * own, it also refuses one whose creator is unknown, unless an administrator has granted it.
   * Returns whether {@code outboxSchema} already contains an outbox.
   */
  boolean check() {
    List<Seen> found = read();
    found.stream().filter(seen -> !seen.isOnPath).forEach(this::check);
    return !found.isEmpty();
  }

  private void check(Seen seen) {
    String own = ownSchema();
    String recorded = seen.recordedSchema();
    boolean hasOwnSchema = !own.matches("|public");
    String hint = HINT.formatted(hasOwnSchema ? own : "SCHEMA", outboxSchema);
    if (recorded != null && !recorded.equals(own)) {
      throw new IllegalStateException(
          "The outbox in schema %s was created for a service whose search path begins with [%s], and this one's begins with [%s]. If two services share an outbox, the records of one are not published. %s"
              .formatted(outboxSchema, recorded, own, hint));
    } else if (!seen.isUsable) {
      LogFactory.getLog(FirstService.class)
          .warn(
              "The role may not use schema %s, so it cannot write to the outbox there. %s"
                  .formatted(outboxSchema, hint));
    } else if (recorded == null && hasOwnSchema && seen.isOwner) {
      // Any other role has access only because an administrator has granted it this outbox.
      throw new IllegalStateException(
          "This service has a schema of its own, but would use the outbox in schema %s, and nothing shows whose that is. If two services share an outbox, the records of one are not published. %s"
              .formatted(outboxSchema, hint));
    }
  }

  private String ownSchema() {
    return String.valueOf(jdbc.queryForObject(OWN_SCHEMA, String.class));
  }

  private List<Seen> read() {
    return jdbc.query(
        READ,
        (row, number) ->
            new Seen(row.getString(1), row.getBoolean(2), row.getBoolean(3), row.getBoolean(4)),
        outboxSchema);
  }
}
