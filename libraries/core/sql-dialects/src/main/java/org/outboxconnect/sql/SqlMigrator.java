package org.outboxconnect.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.sql.internal.Installation;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.SqlDatabase;
import org.outboxconnect.sql.internal.Table;

/**
 * Creates or upgrades the outbox and inbox tables on a database that has an {@link SqlDialect},
 * such as MySQL. If the tables are up to date, a migration needs only the SELECT privilege. Several
 * instances of an application may migrate at once. If a migration fails or is interrupted, the next
 * one resumes its work.
 */
public final class SqlMigrator {

  /** The current schema version of an outbox. */
  public static final int VERSION = Installation.OUTBOX_VERSION;

  /** The current schema version of the inbox. */
  public static final int INBOX_VERSION = Installation.INBOX_VERSION;

  private SqlMigrator() {}

  /**
   * Whether the database has a dialect. PostgreSQL has none, because it has migrations of its own.
   */
  public static boolean supports(Connection connection) throws SQLException {
    return Sql.of(connection).isPresent();
  }

  /**
   * Installs or upgrades an outbox. Returns the schema version that was installed before the call,
   * or 0 if the outbox was not installed.
   *
   * @param table the outbox's name, as {@code table} or {@code schema.table}. Each part may contain
   *     ASCII letters, digits and underscores
   */
  public static int migrateOutbox(DataSource dataSource, String table) throws SQLException {
    return migrate(dataSource, new Installation(Table.outbox(table), false));
  }

  /**
   * Installs the inbox. Returns the schema version that was installed before the call, or 0 if the
   * inbox was not installed.
   *
   * @param schema an existing schema, or null for the connection's default schema
   */
  public static int migrateInbox(DataSource dataSource, @Nullable String schema)
      throws SQLException {
    return migrate(dataSource, new Installation(Table.inbox(schema), true));
  }

  private static int migrate(DataSource dataSource, Installation installation) throws SQLException {
    try (SqlDatabase database = new SqlDatabase(dataSource, Duration.ZERO)) {
      return database.call(installation::migrate);
    }
  }
}
