package org.outboxconnect.operations.internal.doctor;

import java.sql.SQLException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;

/**
 * Checks a PostgreSQL database that lacks the table {@code outbox_registry}. Such a database can
 * contain an outbox with a very old schema version, the one-table setup, only an inbox, or no
 * objects of Outbox Connect at all.
 */
record NoRegistryChecks(Context context, PostgresDatabase database, Report report) {

  void run() throws SQLException {
    if (database.locate("outbox_marks").isPresent()) {
      report.error(
          "schema-outdated",
          database.url().database(),
          "The outbox migrations are older than this version",
          "Nothing checks that writers, slot and connector agree, and OutboxCdcSource cannot run",
          "run `outboxctl install`");
      return;
    }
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
