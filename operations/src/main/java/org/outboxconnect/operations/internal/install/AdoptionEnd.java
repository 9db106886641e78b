package org.outboxconnect.operations.internal.install;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.ConnectorModel.Kind;
import org.outboxconnect.contract.internal.postgresql.LogicalDecoding;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.server.Control;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Readers;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.operations.internal.server.Sql;
import picocli.CommandLine.Option;

/**
 * Holds the options {@code --adopt} and {@code --mark} of {@code outboxctl uninstall}, and turns
 * them into a call of the SQL function {@code outbox_end_adoption}. That function undoes an {@link
 * Adoption}, so that the inserts into an application's own outbox table stop being forwarded to an
 * outbox of Outbox Connect.
 */
final class AdoptionEnd {

  private static final String IS_PUBLISHED =
      "SELECT true FROM pg_publication JOIN %s AS entry ON prpubid = pg_publication.oid WHERE pubname = ? AND prrelid = ?::regclass"
          .formatted(LogicalDecoding.LISTED_TABLES);
  private static final String IS_CONNECTED =
      "SELECT true FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'outbox-cdc'";

  @Option(
      names = "--adopt",
      paramLabel = "TABLE",
      order = 4,
      description = "Only undo install --adopt for this table, also if it has not finished.")
  private @Nullable String table;

  @Option(
      names = "--mark",
      paramLabel = "SQL",
      order = 5,
      description =
          "With --adopt: a SET list that marks the forwarded rows for the previous relay, such as \"state = 'sent'\".")
  private @Nullable String mark;

  @Option(
      names = "--to-one-table",
      order = 6,
      description =
          "With --adopt and --connect: return the table, its slot and its connector to the one-table setup.")
  private boolean toOneTable;

  /**
   * Checks the options, and adds the schema to the table's name. Call this method before the
   * command changes the connection's search path, because an unqualified table name must be
   * resolved with the user's original search path.
   */
  void resolve(PostgresDatabase database, boolean hasOtherOptions) throws SQLException {
    if (table == null && (mark != null || toOneTable)) {
      throw CommandException.usage(
          (toOneTable ? "--to-one-table" : "--mark") + " needs --adopt", "add --adopt TABLE");
    } else if (mark != null && toOneTable) {
      throw CommandException.usage("The one-table setup reads no marks", "omit --mark");
    } else if (table != null && hasOtherOptions) {
      throw CommandException.usage(
          "--adopt does not go with --inbox-only or --discard-undelivered", "omit that option");
    } else if (table != null) {
      table = Adoption.qualify(database, table);
    }
  }

  boolean isRequested() {
    return table != null;
  }

  /** Returns the outbox to which a table is forwarded, or null if the table is not adopted. */
  static @Nullable String outboxOf(PostgresDatabase database, String table) throws SQLException {
    return database.holds("SELECT has_table_privilege(to_regclass('outbox_adoptions'), 'SELECT')")
        ? database.text(
            "SELECT format('%I.%I', nspname, relname) FROM outbox_adoptions JOIN pg_class ON pg_class.oid = outbox_table JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE source_table = ?::regclass",
            table)
        : null;
  }

  /**
   * Refuses to end an adoption whose table is still published to a slot of OutboxCdcSource. That
   * connector would skip the table's events, and confirm them to the slot.
   */
  private static void requirePreviousReader(Context context, String source) throws SQLException {
    PostgresDatabase database = context.database();
    String adoptedBy = outboxOf(database, source);
    Outbox outbox = adoptedBy == null ? null : Registry.get(database, adoptedBy);
    if (outbox == null
        || !outbox.relay().equals("cdc")
        || !database.holds(IS_PUBLISHED, outbox.publication(), source)) {
      return;
    }
    Readers ours = Readers.of(context, outbox).filter(each -> each.model().kind() == Kind.CDC);
    if (outbox.slots(database, "active").isEmpty()
        || (context.hasConnect()
            ? !ours.confirmed().isEmpty() || !ours.unconfirmed().isEmpty()
            : database.holds(IS_CONNECTED))) {
      throw CommandException.refused(
          "Nothing shows that another connector than OutboxCdcSource reads slot [%s], so new events of %s would be skipped"
              .formatted(outbox.slot(), source),
          "to return to the one-table setup, add --to-one-table; otherwise start the previous connector first, and add --connect; if nothing inserts into the table any more, first run `ALTER PUBLICATION %s DROP TABLE %s`"
              .formatted(Sql.identifier(outbox.publication()), source));
    }
  }

  void plan(Plan plan, Control control, Removal removal) throws SQLException {
    String source = requireNonNull(table);
    if (toOneTable) {
      new OneTableReturn(control, removal, source).plan(plan);
      return;
    }
    String tracking =
        plan.context().database().text("SELECT (outbox_adoption_of(?::regclass)).tracking", source);
    if (tracking == null) {
      plan.note(source + " is not adopted.");
      return;
    }
    requirePreviousReader(plan.context(), source);
    plan.sql(
        "Stop forwarding the inserts of %s, and remove its triggers and write functions%s"
            .formatted(source, mark == null ? "" : "; set " + mark + " in its forwarded rows"),
        List.of(
            "SELECT outbox_end_adoption(%s::regclass, mark => %s::text);"
                .formatted(Sql.literal(source), mark == null ? "NULL" : Sql.literal(mark))));
    if (mark == null && tracking.equals("list")) {
      plan.warn(
          "Its forwarded rows still look unpublished. Without --mark, the previous relay sends them again.");
    }
    plan.warn(
        "Only our relay delivers the events that were forwarded. Let it catch up before you start the previous one.");
  }
}
