package org.outboxconnect.operations.internal.status;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.rules.FindingKind;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.server.Connector;
import org.outboxconnect.operations.internal.server.MonitorView;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.Readers;
import org.outboxconnect.storeadmin.Finding;

/** Finds the connectors of each outbox for {@code status}, and reports those that do not run. */
final class ConnectorStates {

  private final Context context;
  private final StatusReport report;
  private @Nullable List<Connector> cluster;
  private @Nullable CommandException unreachable;

  ConnectorStates(Context context, StatusReport report) {
    this.context = context;
    this.report = report;
  }

  /** Why Kafka Connect could not be read; null if it was read, or was not asked. */
  @Nullable CommandException failure() {
    return unreachable;
  }

  /**
   * Reads the connectors from Kafka Connect on the first call. If Connect cannot be reached, this
   * method stores the failure instead of throwing it. The command can then still print the status
   * of the database, and afterwards throws the exception that {@link #failure} returns.
   */
  private void readCluster() {
    try {
      if (cluster == null && unreachable == null) {
        cluster = context.selectedConnectors();
      }
    } catch (CommandException failure) {
      if (failure.exitCode() == ExitCode.USAGE) {
        throw failure;
      }
      unreachable = failure;
    }
  }

  /** The connectors that {@code --connector} selects; none if Kafka Connect cannot be read. */
  List<Connector> selected() {
    readCluster();
    return cluster == null ? List.of() : cluster;
  }

  /**
   * Returns the connectors that read the slot of a one-table setup, each with its state. In a
   * one-table setup, a connector reads a plain outbox table, and the other tables and functions of
   * Outbox Connect are not installed.
   *
   * <p>The result includes connectors that only might read the slot, for example because a config
   * provider supplies their slot name.
   */
  List<String> of(OutboxSample outbox) {
    if (!context.hasConnect()) {
      return List.of();
    }
    readCluster();
    if (cluster == null) {
      return List.of("(UNKNOWN)");
    }
    String database = context.database().url().database();
    List<Connector> readers =
        cluster.stream()
            .filter(
                each -> each.model().readsSlot() && outbox.slots().stream().anyMatch(each::mayRead))
            .filter(each -> ConnectorModel.mayEqual(each.model().database(), database))
            .toList();
    for (Connector each : readers) {
      if (!each.state().equals("RUNNING")) {
        report.advise(
            new Finding(
                true,
                FindingKind.CONNECTOR_STOPPED.rule(),
                MonitorView.name(outbox),
                "Connector %s is %s".formatted(each.name(), each.state()),
                "Events wait",
                "run `outboxctl doctor`"));
      }
    }
    return withStates(readers);
  }

  /** Returns an outbox's connectors, each with its state. */
  List<String> of(Outbox outbox) throws SQLException {
    if (!context.hasConnect()) {
      return List.of();
    }
    readCluster();
    if (cluster == null) {
      return List.of("(UNKNOWN)");
    }
    Readers readers =
        Readers.of(context, outbox, cluster, any -> false)
            .filter(each -> each.model().isPolling() || outbox.usesSlot());
    List<Connector> connectors = new ArrayList<>(readers.confirmed());
    if (readers.agreesWith(context.database(), outbox)) {
      connectors.addAll(readers.unconfirmed());
      context.output().warning(readers.doubt() + ". If it does, add --connector.");
    } else if (connectors.isEmpty() && outbox.hasEmbeddedRelay(context.database())) {
      return List.of();
    } else if (connectors.isEmpty() && !readers.unconfirmed().isEmpty()) {
      report.note(
          outbox.table(),
          "no connector is known to relay it. " + readers.doubt(),
          "if one does, name it with --connector");
    } else if (connectors.isEmpty()) {
      report.note(
          outbox.table(),
          "no connector relays it",
          "run `outboxctl install --outbox %s%s`%s"
              .formatted(
                  TerminalText.shellWord(outbox.table()),
                  outbox.nameOption(),
                  Outbox.SAME_OPTIONS));
    }
    for (Connector each : connectors) {
      if (!each.state().equals("RUNNING")) {
        report.note(
            outbox.table(),
            "connector %s is %s".formatted(each.name(), each.state()),
            "run `outboxctl doctor`");
      }
    }
    return withStates(connectors);
  }

  private static List<String> withStates(List<Connector> connectors) {
    return connectors.stream().map(each -> "%s (%s)".formatted(each.name(), each.state())).toList();
  }
}
