package org.outboxconnect.operations.internal.doctor;

import java.util.List;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.server.Connector;
import org.outboxconnect.operations.internal.server.MonitorView;

/** Checks the outboxes of the one-table setup, which only the monitor's rules can diagnose. */
record OneTableChecks(Context context, Report report) {

  /** Checks a database that has no full installation, and returns whether it has such an outbox. */
  boolean run() {
    MonitorView monitor = MonitorView.of(context, connectorsIfReachable());
    monitor.tablesWithoutSlot().forEach(text -> report.advise("not-installed", text));
    if (!monitor.failure().isEmpty()) {
      report.unchecked("The one-table setup", monitor.failure());
    }
    return addFindings(monitor);
  }

  /** Checks the services that have not moved to the database's full installation. */
  void runBesideInstallation() {
    MonitorView withoutConnectors = MonitorView.of(context);
    if (!withoutConnectors.oneTableOutboxes().isEmpty()
        || !withoutConnectors.tablesWithoutSlot().isEmpty()) {
      addFindings(MonitorView.of(context, connectorsIfReachable()));
    }
  }

  private boolean addFindings(MonitorView monitor) {
    List<String> tables = monitor.oneTableOutboxes().stream().map(MonitorView::name).toList();
    monitor.uncountedRows().forEach(context.output()::warning);
    monitor.beyond(tables, List.of()).forEach(report::add);
    return !tables.isEmpty();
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
