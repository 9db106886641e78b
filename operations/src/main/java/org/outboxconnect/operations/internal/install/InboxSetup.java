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

  /**
   * Lists a REVOKE for each routine that the migrations close to PUBLIC, and whose privileges a
   * restore with {@code --no-acl} has reset.
   */
  private static final String REOPENED =
      """
      SELECT format('REVOKE ALL ON ROUTINE %%I.%%I(%%s) FROM PUBLIC;', ?::text, proname, oidvectortypes(proargtypes))
      FROM %s.inbox_installed_objects() JOIN pg_proc ON pg_proc.oid = routine
      WHERE proacl IS NULL AND pg_has_role(proowner, 'USAGE') AND proname = ANY (
        '{inbox_prune, inbox_create_partitioned, inbox_create_partitions, inbox_drop_partition, inbox_drop_partitions}')
      """;

  /** The first version that has the function {@code inbox_installed_objects}. */
  private static final int INVENTORY_VERSION = 8;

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
    planRevocations(plan, migrations);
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

  private static void planRevocations(Plan plan, Migrations migrations) throws SQLException {
    if (migrations.installed() < INVENTORY_VERSION) {
      return;
    }
    String query = REOPENED.formatted(Sql.identifier(migrations.schema()));
    List<String> revocations = plan.context().database().texts(query, migrations.schema());
    if (!revocations.isEmpty()) {
      plan.sql(
          "Revoke the privileges on the inbox that a restore has given to PUBLIC", revocations);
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
