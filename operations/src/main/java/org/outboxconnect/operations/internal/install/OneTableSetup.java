package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Json;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.install.OneTableTarget.State;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.internal.SchemaFiles;
import org.outboxconnect.schema.internal.WidePublications;

/** Plans the database steps of {@code install --one-table}, which run the shipped SQL files. */
final class OneTableSetup {

  private static final String MAY_WRITE =
      """
      SELECT has_table_privilege(login, class.oid, 'INSERT') AND has_table_privilege(login, class.oid, 'DELETE')
        AND has_column_privilege(login, class.oid, 'id', 'SELECT') AND has_schema_privilege(login, relnamespace, 'USAGE')
      FROM pg_class AS class, (VALUES (?::name)) AS given (login) WHERE class.oid = to_regclass(?)
      """;

  private final Plan plan;
  private final PostgresDatabase database;
  private final OneTableTarget chosen;
  private final Outbox names;

  OneTableSetup(Plan plan, OneTableTarget chosen) {
    this.plan = plan;
    this.database = plan.context().database();
    this.chosen = chosen;
    this.names = chosen.names();
  }

  /**
   * Plans the table, the publication, the slot and the writers' privileges.
   *
   * @param isScript whether another role will run the steps, so that this role's privileges do not
   *     matter
   */
  void plan(Set<String> writers, boolean isScript) throws SQLException {
    TreeSet<String> remaining = new TreeSet<>(writers);
    if (!isScript) {
      requirePrivileges(writers);
    }
    if (chosen.state() == State.NO_TABLE) {
      if (remaining.isEmpty()) {
        throw CommandException.usage(
            "The one-table setup grants its table to the service's role, because it has no group roles",
            "name that role with --writer");
      }
      planTable(remaining.removeFirst());
      new Backups(plan).planOneTable(chosen.schema(), names.table(), writers);
    }
    planRepair();
    for (String writer : remaining) {
      planWriter(writer);
    }
  }

  private void requirePrivileges(Set<String> writers) throws SQLException {
    SchemaPrivileges privileges = new SchemaPrivileges(database, chosen.schema());
    if (chosen.state() == State.NO_TABLE) {
      privileges.requireCreate();
    }
    privileges.requireGrant("USAGE", "pg_monitor");
    for (String writer : writers) {
      privileges.requireGrant("USAGE", writer);
    }
  }

  private void planTable(String writer) throws SQLException {
    String schema = Sql.identifier(chosen.schema());
    boolean hasSchema =
        database.holds("SELECT true FROM pg_namespace WHERE nspname = ?", chosen.schema());
    plan.sql(
        "Create the table %s, publish it in %s, and allow %s to write events"
            .formatted(names.table(), names.publication(), writer),
        List.of(
            """
            BEGIN;
            %sSET LOCAL search_path = %s;
            SET LOCAL outbox.service_role = %s;
            %s
            %s
            COMMIT;
            """
                .formatted(
                    hasSchema ? "" : "CREATE SCHEMA %s;\n".formatted(schema),
                    schema,
                    Sql.literal(writer),
                    settings(),
                    SchemaFiles.read("one-table/outbox.sql"))));
    warnOfSubscribers();
  }

  private void warnOfSubscribers() throws SQLException {
    List<String> publications = WidePublications.of(database.connection(), chosen.schema());
    if (!publications.isEmpty()) {
      String command = "pg_dump --schema-only --no-publications -t %s URL | psql SUBSCRIBER_URL";
      plan.context()
          .output()
          .warning(
              "Publication %s will include the new table %s. A PostgreSQL subscriber that lacks it stops replicating your own tables too, and a Debezium connector without an include list sends it to Kafka. [Hint: add --no-test-event, and run `%s` for each subscriber before the first event; for Debezium, add the table to table.exclude.list]"
                  .formatted(publications, names.table(), command.formatted(names.table())));
    }
  }

  private void planRepair() throws SQLException {
    boolean isNew = chosen.state() == State.NO_TABLE && names.slots(database, "true").isEmpty();
    plan.sql(
        isNew
            ? "Create slot %s, which waits for open transactions and then retains WAL until a connector reads it"
                .formatted(names.slot())
            : "Check slot %s and publication %s, create or repair what they lack, and send the rows that stayed in %s"
                .formatted(names.slot(), names.publication(), names.table()),
        List.of(
            "SET outbox.table_name = %s; %s".formatted(Sql.literal(names.table()), settings()),
            SchemaFiles.read("one-table/repair.sql")));
  }

  private String settings() {
    return "SET outbox.publication_name = %s; SET outbox.slot_name = %s;"
        .formatted(Sql.literal(names.publication()), Sql.literal(names.slot()));
  }

  private void planWriter(String writer) throws SQLException {
    if (!database.holds(MAY_WRITE, writer, names.table())) {
      plan.sql(
          "Allow %s to write events".formatted(writer),
          List.of(
              InboxSetup.usage(plan, chosen.schema(), writer)
                  + "GRANT INSERT, DELETE, SELECT (id) ON %s TO %s;"
                      .formatted(names.table(), Sql.identifier(writer))));
    }
  }

  /** Says how a service writes to the table. Call it after the plan has been applied. */
  void report() {
    String option =
        names.slot().equals(names.publication())
            ? "oneTable()"
            : "oneTable(%s, %s)".formatted(Json.text(names.slot()), Json.text(names.publication()));
    plan.context().output().field("outbox", names.table());
    plan.context()
        .output()
        .message(
            "The one-table outbox %s is installed. Build the OutboxWriter with %s.table(%s)."
                .formatted(names.table(), option, Json.text(names.table())));
  }
}
