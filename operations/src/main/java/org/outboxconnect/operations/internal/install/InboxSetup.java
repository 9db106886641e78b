package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.SchemaScripts;
import picocli.CommandLine.Option;

/**
 * Holds the inbox options of {@code outboxctl install}, and plans the steps that install the inbox
 * on PostgreSQL.
 */
final class InboxSetup {
  @Option(
      names = "--inbox",
      order = 41,
      description = "Install the inbox too. An existing one in the same schema is always upgraded.")
  boolean isRequested;

  @Option(
      names = "--inbox-only",
      order = 42,
      description = "Install only the inbox, for a consumer's database.")
  boolean isAlone;

  @Option(
      names = "--consumer",
      paramLabel = "ROLE",
      order = 43,
      description = "An existing role that may use the inbox.")
  List<String> consumers = new ArrayList<>();

  @Nullable Migrations find(Context context, @Nullable Migrations outbox) throws SQLException {
    if (outbox != null && !isRequested && consumers.isEmpty()) {
      Migrations beside = Migrations.in(context.database(), SchemaScripts.INBOX, outbox.schema());
      return beside.installed() > 0 ? beside : null;
    }
    Optional<String> besideOutbox = besideOutbox(context, outbox);
    return besideOutbox.isPresent()
        ? new Migrations(SchemaScripts.INBOX, besideOutbox.get(), 0)
        : Migrations.find(context, SchemaScripts.INBOX);
  }

  /**
   * Returns the outbox's schema as the place for a database's first inbox. The result is empty if
   * {@code --schema} is given, if the database already has an inbox, or if the name {@code inbox}
   * is taken in that schema.
   */
  private static Optional<String> besideOutbox(Context context, @Nullable Migrations outbox)
      throws SQLException {
    PostgresDatabase database = context.database();
    if (context.schema().isPresent()
        || !Migrations.homes(database, SchemaScripts.INBOX).isEmpty()) {
      return Optional.empty();
    }
    Optional<String> home =
        outbox == null
            ? Migrations.usualHome(database, SchemaScripts.OUTBOX)
            : Optional.of(outbox.schema());
    boolean isTaken =
        home.isPresent()
            && database.holds(
                "SELECT to_regclass(format('%I.inbox', ?::text)) IS NOT NULL", home.get());
    return isTaken ? Optional.empty() : home;
  }

  /**
   * Plans the inbox's migrations, and the grants to each role in {@code --consumer}. If such a role
   * is also named in {@code --housekeeper}, it also gets the privileges to prune the inbox, which
   * means deleting old entries.
   */
  void plan(Plan plan, Migrations migrations, List<String> housekeepers) throws SQLException {
    migrations.plan(plan);
    for (String role : consumers) {
      plan.sql(
          "Allow %s to use the inbox".formatted(role),
          List.of(
              usage(plan, migrations.schema(), role)
                  + """
                  GRANT SELECT, INSERT ON %1$s.inbox TO %2$s;
                  GRANT SELECT, INSERT, UPDATE, DELETE ON %1$s.inbox_progress, %1$s.inbox_attempt, %1$s.inbox_parked TO %2$s;
                  """
                      .formatted(Sql.identifier(migrations.schema()), Sql.identifier(role))));
      if (housekeepers.contains(role)) {
        plan.sql(
            "Allow %s to prune the inbox".formatted(role),
            List.of(
                "GRANT UPDATE, DELETE ON %s.inbox TO %s;"
                    .formatted(Sql.identifier(migrations.schema()), Sql.identifier(role))));
      }
    }
  }

  /**
   * Returns the statement that grants USAGE on the schema, or an empty string if the role already
   * has that privilege. An unnecessary grant is avoided because it would stay on the user's schema
   * after the inbox is removed.
   */
  static String usage(Plan plan, String schema, String role) throws SQLException {
    return plan.context()
            .database()
            .holds(
                "SELECT has_schema_privilege(?::name, oid, 'USAGE') FROM pg_namespace WHERE nspname = ?",
                role,
                schema)
        ? ""
        : "GRANT USAGE ON SCHEMA %s TO %s;\n"
            .formatted(Sql.identifier(schema), Sql.identifier(role));
  }
}
