package org.outboxconnect.spring.internal.migrations;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.outboxconnect.sql.SqlMigrator;
import org.outboxconnect.storeadmin.internal.StoreAdminException;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Finds the outbox and the inbox in the database when the application starts. It fills in the
 * {@code outbox.*} properties that say where they are, and checks that the configured outbox
 * exists.
 */
final class Installation {

  private static final Log LOG = LogFactory.getLog(Installation.class);

  /**
   * Checks that the outbox's append function exists. The query does not look for the table, because
   * the writer calls only functions, and the functions can exist without the table. Suppose that an
   * application's own table has been adopted, which means that a trigger forwards the table's
   * inserts to an outbox. If the adopted table is dropped later, the write functions for that table
   * remain.
   */
  private static final String HAS_WRITE_FUNCTION =
      """
      SELECT EXISTS (
        SELECT FROM pg_catalog.pg_proc AS function JOIN pg_catalog.pg_namespace AS home ON home.oid = pronamespace, pg_catalog.parse_ident(?) AS name
        WHERE proname = name[cardinality(name)] || '_append' AND pronargs = 6
          AND CASE cardinality(name) WHEN 1 THEN nspname = ANY (current_schemas(false)) ELSE nspname = name[1] END)\
      """;

  private final JdbcTemplate jdbc;
  private final OutboxProperties properties;
  private final @Nullable String preferredSchema;
  private boolean isReadable = true;

  /**
   * The schema that this class has chosen for the outbox. It is null if {@code outbox.table} or the
   * search path already determines the schema.
   */
  private @Nullable String chosenSchema;

  /** Whether the migrations will run even if this class cannot read the database. */
  private final boolean migratesAnyway;

  Installation(DataSource dataSource, OutboxProperties properties, boolean migratesAnyway) {
    this.migratesAnyway = migratesAnyway;
    this.jdbc = new JdbcTemplate(dataSource);
    this.properties = properties;
    this.preferredSchema = properties.getMigrations().getSchema();
  }

  /** Whether the database is an SQL database other than PostgreSQL; false if it does not answer. */
  boolean isOtherDatabase() {
    try {
      return Boolean.TRUE.equals(jdbc.execute((ConnectionCallback<Boolean>) SqlMigrator::supports));
    } catch (DataAccessException e) {
      noteUnreadable(e);
      return false;
    }
  }

  boolean isReadable() {
    return isReadable;
  }

  private void noteUnreadable(DataAccessException cause) {
    // An application that runs no migrations may start before its database is available. One that
    // runs them may not. Without reading the database, this class cannot tell whether an outbox and
    // an inbox already exist in another schema, and the migrations could create second ones.
    isReadable = false;
    if (migratesAnyway && (isMigrated(SchemaScripts.OUTBOX) || isMigrated(SchemaScripts.INBOX))) {
      throw new IllegalStateException(
          "Cannot look for an existing outbox and inbox, so the migrations could create second ones. [Hint: start the database first]",
          cause);
    }
    LOG.warn(
        "Cannot look for the outbox and inbox, so %s decides: %s"
            .formatted(
                preferredSchema == null ? "the search path" : "outbox.migrations.schema",
                cause.getClass().getName()));
  }

  /**
   * Looks for an outbox and an inbox outside the search path, and sets {@code outbox.table} and
   * {@code outbox.inbox.schema} to their location. A location that the application has configured
   * is kept.
   */
  void locate() {
    locateOutbox();
    locateInbox();
  }

  /**
   * Works like {@link #locate}, but locates the outbox or the inbox only if the database has
   * exactly one installation of it. This method is for an R2DBC application, whose own connections
   * may have a different search path from this class's JDBC connection. If there are several
   * installations, this method therefore cannot tell which one the application uses, and chooses
   * none. Unlike {@link #locate}, it does not fall back to the installation in the schema {@code
   * outbox_connect}, because that installation may belong to another service.
   */
  void locateUnlessSeveral() {
    if (homes(SchemaScripts.OUTBOX).size() == 1) {
      locateOutbox();
    }
    if (homes(SchemaScripts.INBOX).size() == 1) {
      locateInbox();
    }
  }

  /**
   * Whether the outbox and the inbox still have to be installed for the first time. That is true if
   * the database has neither of them.
   *
   * <p>A first installation can also be half finished, because it commits the outbox before the
   * inbox. Another instance of the application may be between the two commits, or may have crashed
   * between them. The result is therefore also true if the database has no inbox, but has an outbox
   * of the latest schema version on the search path.
   */
  boolean isFirstUnfinished() {
    Placement outbox = Placement.read(jdbc, SchemaScripts.OUTBOX);
    return (outbox.homes().isEmpty() || outbox.isLatestOnPath())
        && homes(SchemaScripts.INBOX).isEmpty();
  }

  Set<String> homes(SchemaScripts part) {
    return Placement.read(jdbc, part).homes();
  }

  private void locateOutbox() {
    boolean namesOutbox =
        properties.namesTable()
            && (preferredSchema == null || !properties.getTable().equals("outbox"));
    if (!namesOutbox) {
      chosenSchema = choose(SchemaScripts.OUTBOX).orElse(null);
      if (chosenSchema != null) {
        properties.setTable(tableIn(chosenSchema));
      }
    }
  }

  /**
   * Returns the check that detects whether the outbox belongs to another service. The result is
   * empty unless {@link #locate} has chosen the outbox's schema, and this service uses the outbox.
   */
  Optional<FirstService> firstService() {
    return Optional.ofNullable(chosenSchema)
        .filter(schema -> isReadable && properties.getMigrations().isOutbox())
        .map(schema -> new FirstService(jdbc, schema));
  }

  /**
   * Throws if the migrations would create an outbox on the search path, because the role was not
   * granted the one in {@code outbox_connect}. Call it after {@link #locate}, for a service that
   * runs no relay. If the grant was only forgotten, no relay would ever read the new outbox.
   */
  void requireNoMissingGrant() {
    if (!isReadable || properties.namesTable() || !isMigrated(SchemaScripts.OUTBOX)) {
      return;
    }
    Placement outbox = Placement.read(jdbc, SchemaScripts.OUTBOX);
    if (outbox.found().isEmpty() && outbox.homes().contains(Installations.OWN_SCHEMA)) {
      String role = requireNonNull(jdbc.queryForObject("SELECT current_user::text", String.class));
      throw new IllegalStateException(
          "Role [%1$s] was not granted the outbox in schema %2$s, and no relay would read a second one. [Hint: if that outbox is this service's, run `outboxctl install --url ADMIN_URL --schema %2$s --writer %3$s --housekeeper %3$s`; if it is another service's, set outbox.table=%4$s.outbox; if this service publishes nothing, set outbox.migrations.outbox=false]"
              .formatted(
                  role,
                  Installations.OWN_SCHEMA,
                  TerminalText.shellWord(role),
                  outbox.path().stream().findFirst().orElse("SCHEMA")));
    }
  }

  private void locateInbox() {
    if (properties.getInbox().getSchema() == null) {
      choose(SchemaScripts.INBOX).ifPresent(properties.getInbox()::setSchema);
    }
  }

  private Optional<String> choose(SchemaScripts part) {
    try {
      if (isReadable) {
        Placement placement = Placement.read(jdbc, part);
        if (preferredSchema != null && isMigrated(part)) {
          placement.requireNoSecond(preferredSchema);
        } else if (migratesAnyway && isMigrated(part)) {
          placement.requireNoSecondOnPath(jdbc);
        }
        return placement.choose(preferredSchema);
      }
    } catch (DataAccessException e) {
      noteUnreadable(e);
    }
    return Optional.ofNullable(preferredSchema);
  }

  private boolean isMigrated(SchemaScripts part) {
    OutboxProperties.Migrations migrations = properties.getMigrations();
    return migrations.isEnabled()
        && (part == SchemaScripts.OUTBOX ? migrations.isOutbox() : migrations.isInbox());
  }

  /**
   * Returns the name of the outbox table in a schema, after validating the schema's name. Only
   * letters, digits, underscores and hyphens are allowed, because the inbox accepts no other schema
   * names. The result is not quoted, because {@code outbox.table} accepts such a name without
   * quotes.
   */
  private static String tableIn(String schema) {
    if (!schema.matches("[\\w-]{1,63}")) {
      throw new IllegalStateException(
          "outbox.migrations.schema is [%s], but it must have 1 to 63 ASCII letters, digits, _ or -. [Hint: give the name without quotes, for example outbox_connect]"
              .formatted(schema));
    }
    return schema + ".outbox";
  }

  /**
   * Whether a relay has ever read the outbox, perhaps for another service. Returns true if the
   * outbox's status cannot be read.
   */
  boolean mayBeRelayed() {
    try {
      return PostgresAdmin.withOutbox(
          requireNonNull(jdbc.getDataSource()),
          properties.quotedTable(),
          Duration.ofSeconds(10),
          outbox -> outbox.status().isSetUp());
    } catch (SQLException | StoreAdminException unreadable) {
      return true;
    }
  }

  /**
   * Fails if the configured outbox does not exist. With migrations disabled it only warns, because
   * something else may still create the table.
   */
  void checkTable() {
    if (!isReadable
        || !properties.getMigrations().isOutbox()
        || Boolean.TRUE.equals(
            jdbc.queryForObject(HAS_WRITE_FUNCTION, Boolean.class, properties.quotedTable()))) {
      return;
    }
    String problem =
        "outbox.table is [%s], but the database has no such outbox. [Hint: correct the property, or create it with outboxctl install --outbox; if the application publishes nothing, set outbox.migrations.outbox=false]"
            .formatted(properties.getTable());
    if (properties.getMigrations().isEnabled()) {
      throw new IllegalStateException(problem);
    }
    LOG.warn(problem);
  }
}
