package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import org.outboxconnect.contract.internal.postgresql.LogicalDecoding;
import org.outboxconnect.contract.internal.postgresql.ServerVersion;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.render.Platform;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.ServerRisks;

/**
 * Stops {@code outboxctl install} with an error if the server does not meet the requirements, or if
 * the connected role lacks a privilege that the installation needs.
 */
public final class ServerCheck {

  private ServerCheck() {}

  static void requireSupported(PostgresDatabase database) throws SQLException {
    database.requirePrimary();
    require(
        database,
        "current_setting('server_version_num')::integer >= 140000",
        "The server is older than PostgreSQL 14",
        "upgrade it");
  }

  /**
   * Throws unless the database and the current role meet the requirements of an outbox. If {@code
   * printSql} is true, the command only prints a script that another role runs later. In that case,
   * only the database's encoding is checked.
   */
  static void requireOutboxSupport(
      PostgresDatabase database, Target target, Platform platform, boolean printSql)
      throws SQLException {
    require(
        database,
        "current_setting('server_encoding') = 'UTF8'",
        "The database is not encoded in UTF-8",
        "use a database with ENCODING 'UTF8'");
    if (printSql) {
      return;
    }
    require(
        database,
        "rolsuper OR rolcreaterole FROM pg_roles WHERE rolname = current_user",
        "Role [%s] cannot create roles".formatted(database.url().user()),
        "connect as an administrator, or give a DBA the output of --print-sql");
    if (target.relay() == Relay.CDC) {
      require(
          database,
          LogicalDecoding.IS_POSSIBLE,
          "CDC needs wal_level = logical",
          platform.cdcHint() + ", or use --relay polling");
      requireReplication(
          database,
          "create the slot",
          "have a DBA grant it or run the output of --print-sql, or use --relay polling");
      if (!database.holds(
          "SELECT true FROM pg_publication WHERE starts_with(pubname, ?)",
          target.planned().publication())) {
        require(
            database,
            "has_database_privilege(current_database(), 'CREATE')",
            "Role [%s] may not create a publication in this database"
                .formatted(database.url().user()),
            "have the database's owner run `%s`"
                .formatted(
                    database.text(
                        "SELECT format('GRANT CREATE ON DATABASE %I TO %I', current_database(), current_user)")));
      }
      int missing = target.planned().shards() - target.planned().slots(database, "true").size();
      require(
          database,
          "current_setting('max_replication_slots')::integer - count(*) >= %d FROM pg_replication_slots"
              .formatted(missing),
          "The server has too few free replication slots",
          "raise max_replication_slots and restart it");
    }
  }

  /** Refuses a minor version on which the one-table setup can lose events. */
  static void requireCompleteSlots(PostgresDatabase database) throws SQLException {
    ServerVersion version = ServerRisks.versionOf(database);
    if (version.canSkipRows()) {
      throw CommandException.refused(
          "A slot of PostgreSQL %s can skip rows, which the one-table setup would lose"
              .formatted(version),
          version.remedy());
    }
  }

  /** Throws unless the current role may create and drop slots. */
  public static void requireReplication(PostgresDatabase database, String purpose, String hint)
      throws SQLException {
    require(
        database,
        "rolsuper OR rolreplication OR EXISTS (SELECT FROM pg_roles WHERE rolname = 'rds_replication') FROM pg_roles WHERE rolname = current_user",
        "Role [%s] lacks REPLICATION, which it needs to %s"
            .formatted(database.url().user(), purpose),
        hint);
  }

  private static void require(
      PostgresDatabase database, String condition, String problem, String hint)
      throws SQLException {
    if (!database.holds("SELECT " + condition)) {
      throw CommandException.refused(problem, hint);
    }
  }
}
