package org.outboxconnect.operations.internal.doctor;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.server.Connector;
import org.outboxconnect.operations.internal.server.MonitorView;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;
import org.outboxconnect.storeadmin.Finding;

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
    MonitorView monitor = MonitorView.of(context, connectorsIfReachable());
    monitor.tablesWithoutSlot().forEach(text -> report.advise("not-installed", text));
    List<String> oneTable = monitor.oneTableOutboxes().stream().map(MonitorView::name).toList();
    if (!monitor.failure().isEmpty()) {
      report.unchecked("The one-table setup", monitor.failure());
    }
    monitor.uncountedRows().forEach(context.output()::warning);
    // If a database has both an inbox and a one-table outbox, earlier releases of outboxctl doctor
    // overlook the outbox and exit with 0. To stay compatible, report the findings of such an
    // outbox only as advice, which does not affect the exit code.
    boolean isAdvice = context.store().inbox().isInstalled();
    for (Finding found : monitor.beyond(oneTable, List.of())) {
      if (isAdvice) {
        report.adviseOfAlert(found);
      } else {
        report.add(found);
      }
    }
    StoreChecks.run(
        new PostgresAdmin(database),
        found -> {
          if (oneTable.isEmpty() || !found.rule().equals("not-installed")) {
            report.add(found);
          }
        });
    if (!oneTable.isEmpty()) {
      report.omitTrends();
    }
  }

  /**
   * Returns the connector that {@code --connector} names, or all connectors if that option is not
   * given. Returns an empty list without {@code --connect}, or if the request to Kafka Connect
   * fails. {@code outboxctl doctor} reports such a failure later, when it checks Kafka Connect.
   */
  private List<Connector> connectorsIfReachable() {
    try {
      return context.hasConnect() ? context.selectedConnectors() : List.of();
    } catch (CommandException reportedLater) {
      return List.of();
    }
  }
}
