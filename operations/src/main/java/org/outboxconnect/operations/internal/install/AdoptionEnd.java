package org.outboxconnect.operations.internal.install;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Sql;
import picocli.CommandLine.Option;

/**
 * Holds the options {@code --adopt} and {@code --mark} of {@code outboxctl uninstall}, and turns
 * them into a call of the SQL function {@code outbox_end_adoption}. That function undoes an {@link
 * Adoption}, so that the inserts into an application's own outbox table stop being forwarded to an
 * outbox of Outbox Connect.
 */
final class AdoptionEnd {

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

  /**
   * Checks the options, and adds the schema to the table's name. Call this method before the
   * command changes the connection's search path, because an unqualified table name must be
   * resolved with the user's original search path.
   */
  void resolve(PostgresDatabase database, boolean hasOtherOptions) throws SQLException {
    if (table == null && mark != null) {
      throw CommandException.usage("--mark needs --adopt", "add --adopt TABLE");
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

  void plan(Plan plan) throws SQLException {
    String source = requireNonNull(table);
    String tracking =
        plan.context().database().text("SELECT (outbox_adoption_of(?::regclass)).tracking", source);
    if (tracking == null) {
      plan.note(source + " is not adopted.");
      return;
    }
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
