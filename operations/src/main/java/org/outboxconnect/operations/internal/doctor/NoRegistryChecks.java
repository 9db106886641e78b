package org.outboxconnect.operations.internal.doctor;

import java.sql.SQLException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;

/**
 * Checks a PostgreSQL database that lacks the table {@code outbox_registry}. Such a database can
 * contain the one-table setup, only an inbox, or no objects of Outbox Connect at all.
 */
record NoRegistryChecks(Context context, PostgresDatabase database, Report report) {

  void run() throws SQLException {
    boolean hasOneTable = new OneTableChecks(context, report).run();
    StoreChecks.run(
        new PostgresAdmin(database),
        found -> {
          if (!hasOneTable || !found.rule().equals("not-installed")) {
            report.add(found);
          }
        });
    if (hasOneTable) {
      report.omitTrends();
    }
  }
}
