package org.outboxconnect.operations.internal.doctor;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;

/**
 * Finds write functions that differ from what the schema would generate now. A migration does not
 * regenerate the write functions if another role owns their outbox, or if one of the user's own
 * functions has the name of a write function.
 */
record WriterChecks(PostgresDatabase database, Report report) {

  /**
   * Generates the write functions of an outbox. The generator runs DDL only for a function that
   * would change. In a read-only transaction, this query therefore fails if and only if a write
   * function is outdated.
   */
  private static final String GENERATE =
      "SELECT outbox_generate_writers(entry) FROM outbox_registry AS entry WHERE outbox_table = ?::regclass AND outbox_is_outbox(outbox_table)";

  private static final String READ_ONLY = "25006";
  private static final String NAME_TAKEN = "42723";
  private static final String DENIED = "42501";

  void run(List<Outbox> outboxes) throws SQLException {
    if (new PostgresAdmin(database).isOutdated()) {
      // Skip the check for an outdated schema. The upgrade regenerates the write functions anyway.
      // Also, an older generator always runs DDL, so the check would report every outbox.
      return;
    }
    for (String outbox : outboxes.stream().map(Outbox::table).toList()) {
      try {
        generateReadOnly(outbox);
      } catch (SQLException failure) {
        if (READ_ONLY.equals(failure.getSQLState())) {
          advise(outbox, "");
        } else if (NAME_TAKEN.equals(failure.getSQLState())) {
          advise(
              outbox,
              " A function of another origin has one of their names; the error of the following call names it.");
        } else if (DENIED.equals(failure.getSQLState())) {
          throw failure;
        } else { // this check is only advice, so its failure must not change the exit code
          report.unchecked(
              "The write functions of " + outbox,
              String.valueOf(failure.getMessage()).lines().findFirst().orElse(""));
        }
      }
    }
  }

  private void generateReadOnly(String outbox) throws SQLException {
    Connection connection = database.connection();
    connection.setAutoCommit(false);
    try {
      database.execute("SET TRANSACTION READ ONLY");
      database.execute(GENERATE, outbox);
    } finally {
      connection.rollback();
      connection.setAutoCommit(true);
    }
  }

  private void advise(String outbox, String obstacle) throws SQLException {
    report.advise(
        "writers-outdated",
        "The write functions of %s were not regenerated after an upgrade or a change of its table, so they lack those changes.%s [Hint: as the outbox's owner, run `SELECT %s.outbox_regenerate(%s)`]"
            .formatted(
                outbox,
                obstacle,
                Registry.home(database),
                database.text("SELECT quote_literal(?::text)", outbox)));
  }
}
