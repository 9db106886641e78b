package org.outboxconnect.spring.internal.migrations;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.schema.internal.SchemaPart;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Decides in which schema the application finds its outbox or inbox, if {@code outbox.table} or
 * {@code outbox.inbox.schema} does not name the schema. The application must keep the outbox and
 * the inbox that it already uses. A second outbox would have no relay, and a second inbox would not
 * recognize duplicates of the events that were applied before.
 *
 * @param versions maps each schema that contains an outbox to the installed version of that outbox.
 *     If {@code part} is the inbox, the map describes the inboxes instead
 * @param path the connection's search path
 * @param isGranted whether the connection's role may use the outbox or inbox in {@code
 *     outbox_connect}
 */
record Placement(
    SchemaPart part, Map<String, Integer> versions, List<String> path, boolean isGranted) {

  /**
   * Whether the role may use a schema. For an outbox, it must also be a writer, a polling relay or
   * a housekeeper there. For an inbox, the schema is enough: if only the tables' grants are
   * missing, a listener should fail at start, and not apply its events again with a second inbox.
   */
  private static final String IS_GRANTED =
      """
      SELECT EXISTS (
        SELECT FROM pg_catalog.pg_namespace AS home
        WHERE nspname = ? AND pg_catalog.has_schema_privilege(home.oid, 'USAGE') AND (? OR EXISTS (
          SELECT FROM pg_catalog.pg_proc
          WHERE pronamespace = home.oid AND proname IN ('outbox_append', 'outbox_polling_register', 'outbox_cleanup')
            AND pg_catalog.has_function_privilege(oid, 'EXECUTE'))))\
      """;

  /**
   * Whether the installation in a schema may be this service's. That requires the privilege to
   * write to it. Ownership does not count for a service with a schema of its own, because services
   * that share a login role also own each other's installations.
   */
  private static final String MAY_BE_OWN =
      """
      SELECT EXISTS (
        SELECT FROM pg_catalog.pg_namespace AS home, LATERAL (
          SELECT proowner FROM pg_catalog.pg_proc
          WHERE pronamespace = home.oid AND proname = 'outbox_append' AND ? AND pg_catalog.has_function_privilege(oid, 'EXECUTE')
          UNION ALL SELECT relowner FROM pg_catalog.pg_class
          WHERE relnamespace = home.oid AND relname = 'inbox' AND ? AND pg_catalog.has_table_privilege(oid, 'INSERT')
        ) AS writable (owner)
        WHERE nspname = ? AND pg_catalog.has_schema_privilege(home.oid, 'USAGE')
          AND (current_schema() = 'public' OR NOT pg_catalog.pg_has_role(owner, 'USAGE')))\
      """;

  private static final Log LOG = LogFactory.getLog(Placement.class);

  static Placement read(JdbcTemplate jdbc, SchemaScripts scripts) {
    ConnectionCallback<Map<String, Integer>> find =
        connection -> SchemaMigrator.versions(connection, scripts);
    return new Placement(
        SchemaPart.of(scripts),
        requireNonNull(jdbc.execute(find)),
        jdbc.queryForList("SELECT unnest(current_schemas(false))::text", String.class),
        Boolean.TRUE.equals(
            jdbc.queryForObject(
                IS_GRANTED,
                Boolean.class,
                Installations.OWN_SCHEMA,
                scripts == SchemaScripts.INBOX)));
  }

  Set<String> homes() {
    return versions.keySet();
  }

  boolean isLatestOnPath() {
    return onPath().map(versions::get).orElse(0) == part.latest();
  }

  /**
   * Returns the schema whose outbox or inbox the application should use. The result is empty if the
   * application should use its search path instead.
   *
   * @param preferred the value of {@code outbox.migrations.schema}
   */
  Optional<String> choose(@Nullable String preferred) {
    Optional<String> onPath = onPath();
    if (onPath.isPresent()) {
      keepOnPath(onPath.get(), preferred);
      return Optional.empty();
    } else if (preferred != null && homes().contains(preferred)) {
      return Optional.of(preferred);
    } else if (found().isPresent()) {
      reportOwnSchema(preferred);
      return Optional.of(Installations.OWN_SCHEMA);
    }
    warnOfOthers(preferred);
    return Optional.ofNullable(preferred);
  }

  /**
   * Throws if the migrations would create a second outbox or inbox. {@code preferred} is the schema
   * that {@code outbox.migrations.schema} names.
   *
   * <p>Suppose that this application has used an outbox in schema A, and that the property is then
   * set or changed to schema B, which has no outbox. If A is neither on the search path nor the
   * schema {@code outbox_connect}, {@link #found} ignores the outbox in A. The migrations would
   * then create a new outbox in B, and the application would stop using the old one.
   */
  void requireNoSecond(String preferred) {
    boolean wouldInstall = found().isEmpty() && !homes().contains(preferred);
    if (wouldInstall && !homes().isEmpty()) {
      throw new IllegalStateException(
          "outbox.migrations.schema would create a second %s in schema %s, but this application may have been using one in %s. [Hint: if it has, set outbox.migrations.schema to that schema; if that belongs to another service, set %s]"
              .formatted(part, preferred, homes(), exactProperty(preferred)));
    }
  }

  /**
   * Throws if the migrations would create a second outbox or inbox on the search path, although one
   * in another schema may be this service's. Its relay would not read a second outbox, and its
   * listeners would apply their events again with an empty inbox.
   */
  void requireNoSecondOnPath(JdbcTemplate jdbc) {
    if (found().isPresent() || path.isEmpty()) {
      return;
    }
    boolean isOutbox = part == SchemaPart.OUTBOX;
    for (String home : homes()) {
      if (Boolean.TRUE.equals(
          jdbc.queryForObject(MAY_BE_OWN, Boolean.class, isOutbox, !isOutbox, home))) {
        throw new IllegalStateException(
            "The migrations would create a second %s in schema %s, but the one in schema %s may be this service's. [Hint: if it is, set outbox.migrations.schema=%s; if it belongs to another service, set %s]"
                .formatted(part, path.get(0), home, home, exactProperty(path.get(0))));
      }
    }
  }

  private void keepOnPath(String home, @Nullable String preferred) {
    if (preferred != null && !preferred.equals(home)) {
      requireNoRival(home, preferred);
      LOG.info(
          "The %s stays in schema %s, because outbox.migrations.schema places only one that is not installed yet"
              .formatted(part, home));
    } else if (preferred == null && hasUnusedOwnSchema()) {
      warnOfOthers(null);
    }
  }

  private void reportOwnSchema(@Nullable String preferred) {
    if (preferred == null) {
      LOG.info("Using the %s in schema %s".formatted(part, Installations.OWN_SCHEMA));
    } else {
      LOG.warn(
          "Using the %s in schema %s, because outbox.migrations.schema places only one that is not installed yet. [Hint: if that belongs to another service, set %s]"
              .formatted(part, Installations.OWN_SCHEMA, exactProperty("SCHEMA")));
    }
  }

  Optional<String> onPath() {
    return path.stream().filter(homes()::contains).findFirst();
  }

  /**
   * Returns the schema of the existing outbox or inbox that the application uses if no property
   * names a schema. This method looks first in the schemas of the search path, in their order, and
   * then in {@code outbox_connect}, if the role was granted that one. It ignores any other outbox
   * or inbox, because that one may belong to another service.
   */
  Optional<String> found() {
    return onPath()
        .or(() ->
            Optional.of(Installations.OWN_SCHEMA)
                .filter(own -> isGranted && homes().contains(own)));
  }

  private boolean hasUnusedOwnSchema() {
    return part == SchemaPart.OUTBOX
        && isGranted
        && homes().contains(Installations.OWN_SCHEMA)
        && !path.contains(Installations.OWN_SCHEMA);
  }

  private void requireNoRival(String home, String preferred) {
    if (homes().contains(preferred)) {
      throw new IllegalStateException(
          "The database has an %s in both schema %s and schema %s, and nothing shows which one this application has been using. [Hint: name it with %s; the outbox and the inbox have separate properties, and the rows of the installation that you do not name are ignored]"
              .formatted(part, home, preferred, exactProperty("SCHEMA")));
    }
  }

  private void warnOfOthers(@Nullable String preferred) {
    if (!homes().isEmpty()) {
      LOG.warn(
          "This application uses the %s %s, but the database has installations in %s. [Hint: if it should use one of those, set %s]"
              .formatted(
                  part,
                  preferred == null ? "on its search path " + path : "in schema " + preferred,
                  homes(),
                  exactProperty("SCHEMA")));
    }
  }

  private String exactProperty(String schema) {
    return part == SchemaPart.OUTBOX
        ? "outbox.table=" + schema + ".outbox"
        : "outbox.inbox.schema=" + schema;
  }
}
