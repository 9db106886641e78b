package org.outboxconnect.spring.internal.migrations;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.outboxconnect.sql.SqlMigrator;
import org.outboxconnect.storeadmin.StoreAdminException;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;

/** Compares the properties with what the database has, once at start. */
final class Installation {

  private static final Log LOG = LogFactory.getLog(Installation.class);

  /** Where {@code outboxctl install} goes if the usual names are taken. */
  private static final String SEPARATE_SCHEMA = "outbox_connect";

  /** The writer calls functions, which an adopted table has too, even after it is dropped. */
  private static final String HAS_WRITE_FUNCTION =
      """
      SELECT EXISTS (
        SELECT FROM pg_catalog.pg_proc AS function JOIN pg_catalog.pg_namespace AS home ON home.oid = pronamespace, pg_catalog.parse_ident(?) AS name
        WHERE proname = name[cardinality(name)] || '_append' AND pronargs = 6
          AND CASE cardinality(name) WHEN 1 THEN nspname = ANY (current_schemas(false)) ELSE nspname = name[1] END)""";

  private final JdbcTemplate jdbc;
  private final OutboxProperties properties;
  private boolean isReadable = true;

  Installation(DataSource dataSource, OutboxProperties properties) {
    this.jdbc = new JdbcTemplate(dataSource);
    this.properties = properties;
  }

  /** False also if the database does not answer. */
  boolean isOtherDatabase() {
    try {
      return Boolean.TRUE.equals(jdbc.execute((ConnectionCallback<Boolean>) SqlMigrator::supports));
    } catch (DataAccessException e) {
      noteUnreadable(e);
      return false;
    }
  }

  private void noteUnreadable(DataAccessException cause) {
    isReadable = false; // without migrations, an application may start before its database
    LOG.warn(
        "Cannot look for the outbox and inbox, so the search path decides: "
            + cause.getClass().getName());
  }

  /** Points the properties that were not set to an installation outside the search path. */
  void locate() {
    if (!isReadable) {
      return;
    }
    try {
      if (!properties.namesTable()
          && isSeparate(SchemaScripts.OUTBOX, "outbox.table=SCHEMA.outbox")) {
        properties.setTable(SEPARATE_SCHEMA + ".outbox");
      }
      if (properties.getInbox().getSchema() == null
          && isSeparate(SchemaScripts.INBOX, "outbox.inbox.schema")) {
        properties.getInbox().setSchema(SEPARATE_SCHEMA);
      }
    } catch (DataAccessException e) {
      noteUnreadable(e);
    }
  }

  /** Any other schema may be another service's, so it is only named. */
  private boolean isSeparate(SchemaScripts part, String property) {
    ConnectionCallback<Set<String>> find =
        connection -> SchemaMigrator.versions(connection, part).keySet();
    Set<String> homes = requireNonNull(jdbc.execute(find));
    List<String> path =
        jdbc.queryForList("SELECT unnest(current_schemas(false))::text", String.class);
    boolean isOnPath = path.stream().anyMatch(homes::contains);
    if (!isOnPath && homes.contains(SEPARATE_SCHEMA)) {
      LOG.info(
          "Using the %s in schema %s"
              .formatted(part.name().toLowerCase(Locale.ROOT), SEPARATE_SCHEMA));
      return true;
    }
    // An inbox that is in use must stay: in another one, every event would look new.
    boolean hasRival =
        part == SchemaScripts.OUTBOX
            && homes.contains(SEPARATE_SCHEMA)
            && !path.contains(SEPARATE_SCHEMA);
    if (isOnPath ? hasRival : !homes.isEmpty()) {
      LOG.warn(
          "This application uses the %s on its search path %s, but the database has installations in %s. [Hint: if it should use one of those, set %s]"
              .formatted(part.name().toLowerCase(Locale.ROOT), path, homes, property));
    }
    return false;
  }

  /** Whether a relay has ever read the outbox, perhaps for another service. True if unknown. */
  boolean mayBeRelayed() {
    try {
      return PostgresAdmin.withOutbox(
          requireNonNull(jdbc.getDataSource()),
          properties.quotedTable(),
          Duration.ofSeconds(10),
          outbox -> outbox.status().relay().isSetUp());
    } catch (SQLException | StoreAdminException unreadable) {
      return true;
    }
  }

  /** Without migrations, something else may still create the table, so it only warns. */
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
