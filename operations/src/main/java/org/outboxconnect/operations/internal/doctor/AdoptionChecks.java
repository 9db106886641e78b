package org.outboxconnect.operations.internal.doctor;

import java.sql.ResultSet;
import java.sql.SQLException;
import org.outboxconnect.operations.internal.server.PostgresDatabase;

/**
 * Checks the adopted tables. An adopted table is an application's own outbox table, with a trigger
 * that forwards each insert to a standard outbox. These checks apply the same rules that the SQL
 * function {@code outbox_adopt} applies before it adopts a table.
 */
record AdoptionChecks(PostgresDatabase database, Report report) {

  private static final String FINDINGS =
      "SELECT (pg_identify_object('pg_class'::regclass, source_table, 0)).identity AS name, * FROM outbox_check_adoptions()";

  void run() throws Exception {
    if (!database.holds("SELECT true FROM outbox_adoptions")) {
      return;
    }
    report.ifPermitted("Adopted tables", () -> database.query(FINDINGS, this::finding));
  }

  private String finding(ResultSet row) throws SQLException {
    String table = row.getString("name");
    String rule = row.getString("rule");
    String problem = "%s: %s".formatted(table, row.getString("problem"));
    String hint = row.getString("hint");
    switch (rule) {
      case "unchecked" -> report.unchecked("The rows of " + problem, hint);
      case "unsent" ->
          report.error("adoption-unsent", table, problem, "These events are not delivered", hint);
      default ->
          report.warn(
              "adoption-" + rule,
              table,
              problem,
              "Inserts can fail, or events can be missed or sent by mistake",
              hint);
    }
    return table;
  }
}
