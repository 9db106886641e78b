package org.outboxconnect.operations.internal.status;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.server.Connector;
import org.outboxconnect.operations.internal.server.MonitorView;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.OutboxOption;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.operations.internal.server.StandbySlots;
import org.outboxconnect.operations.internal.status.StatusReport.Backlog;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import org.outboxconnect.storeadmin.internal.StoreAdminException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code status}. */
@Command(
    name = "status",
    description = {
      "Show each outbox with its relay, the instances that poll it, its delay, its pending rows, and the events that need attention.",
      "With --connect it also shows the connectors. Exits with 1 if anything needs attention. It needs the outbox's monitor role, and pg_monitor to count dead letters."
    })
public final class StatusCommand extends Subcommand {

  private static final Duration MAX_LOCK_WAIT = Duration.ofSeconds(5);

  private static final String MAY_READ =
      """
      SELECT has_schema_privilege(relnamespace, 'USAGE') AND has_table_privilege(pg_class.oid, 'SELECT')
      FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE relname = 'outbox_registry' AND nspname = ?
      """;

  /**
   * Reads the size of an outbox's backlog. The query converts the status to JSON, so that it
   * returns NULL for a column that an older schema lacks.
   */
  private static final String BACKLOG =
      """
      SELECT (fields ->> 'pending_rows')::bigint, (fields ->> 'table_bytes')::bigint, parked_events_estimated
      FROM outbox_read_status() AS status, to_jsonb(status) AS fields WHERE outbox_table = ?
      """;

  @Mixin private OutboxOption selected = new OutboxOption();

  @Option(
      names = "--max-delay",
      paramLabel = "DURATION",
      description = "The longest delay that is fine. Default: 60s.")
  private @Nullable String maxDelay;

  private final StatusReport report = new StatusReport();
  private boolean isEmbeddedOnly = true;

  @Override
  protected ExitCode run(Context context) throws SQLException {
    StoreAdmin store = context.store();
    try {
      report.addOutboxes(
          selected.allBesideInbox(store),
          limit(),
          outbox -> List.of(),
          (outbox, status) -> new Backlog(status.waiting(), null, false),
          (outbox, found) -> found);
    } catch (StoreAdminException failure) {
      if (failure.kind() == StoreAdminException.Kind.REFUSED) {
        warnOfCauses(context, store, failure);
      }
      throw failure;
    }
    report.addInbox(store.inbox());
    store.check().stream().filter(Finding::isError).forEach(report::add);
    report.addAdvice(poll(context, List.of()), maxDelay != null);
    return report.print(
        context.output(),
        context.hasConnect() ? " Connect was not asked: the instances include its tasks." : "");
  }

  /**
   * After the database has refused a status query, prints the errors that {@code outboxctl doctor}
   * would report. They can show the cause, such as a missing index.
   */
  private static void warnOfCauses(Context context, StoreAdmin store, StoreAdminException failure) {
    try {
      Stream.concat(store.check().stream(), store.inspect().stream())
          .filter(Finding::isError)
          .forEach(cause -> context.output().warning(cause.subject() + ": " + cause.message()));
    } catch (StoreAdminException alsoFailed) {
      failure.addSuppressed(alsoFailed);
    }
  }

  /**
   * Prints the status of a PostgreSQL database. Unlike the report for other databases, this report
   * includes the connectors, and the installations of Outbox Connect in other schemas.
   */
  @Override
  protected ExitCode runOnPostgres(Context context) throws SQLException {
    Duration limit = limit();
    PostgresDatabase database = context.database();
    database.requirePrimary();
    database.limitLockWaits(MAX_LOCK_WAIT);
    StoreAdmin store = context.store();
    report.addInbox(store.inbox());
    ConnectorStates connectors = new ConnectorStates(context, report);
    StatusReport.Causes standbys =
        (outbox, found) ->
            new StandbySlots(database, Registry.get(database, outbox)).explain(found);
    StatusReport.Backlogs backlogs = (outbox, status) -> backlog(database, outbox);
    List<String> homes = selected.isGiven() ? List.of() : database.schemasWith("outbox_registry");
    MonitorView monitor =
        selected.isGiven() ? poll(context, List.of()) : pollForOneTable(context, connectors);
    List<OutboxSample> oneTable = selected.isGiven() ? List.of() : monitor.oneTableOutboxes();
    boolean hasNoOutbox = !selected.isGiven() && homes.isEmpty() && oneTable.isEmpty();
    if (!selected.isGiven() && homes.isEmpty()) {
      monitor.tablesWithoutSlot().forEach(context.output()::warning);
    }
    CommandException unreachable = connectors.failure();
    if (unreachable != null && hasNoOutbox) {
      context.output().warning(unreachable.toLine());
    }
    for (OutboxSample outbox : oneTable) {
      report.addOneTable(
          MonitorView.name(outbox),
          connectors.of(outbox),
          outbox.kept().map(WaitingRows::count).orElse(null));
      isEmbeddedOnly = false;
    }
    if (homes.size() == 1 || (homes.isEmpty() && oneTable.isEmpty())) {
      report.addOutboxes(
          selected.allBesideInbox(store),
          limit,
          outbox -> connectorsOf(database, outbox, connectors),
          backlogs,
          standbys);
    }
    for (String home : homes.size() < 2 ? List.<String>of() : homes) {
      if (database.holds(MAY_READ, home)) {
        database.prefer(home);
        report.schema = home;
        report.addOutboxes(
            selected.all(store),
            limit,
            outbox -> connectorsOf(database, outbox, connectors),
            backlogs,
            standbys);
      } else {
        context
            .output()
            .warning(
                "This role may not read the outboxes of the installation in schema %s."
                    .formatted(home));
      }
    }
    if (homes.size() > 1 && report.isEmpty()) {
      throw CommandException.refused(
          "No outbox can be read", "grant %s to this role".formatted(context.role("monitor")));
    }
    report.addAdvice(monitor, limit != null);
    if (!oneTable.isEmpty()) {
      report.promoteOneTableAdvice();
    }
    String unchecked =
        context.hasConnect() || isEmbeddedOnly ? "" : " Add --connect to check the connectors too.";
    CommandException connectFailure = hasNoOutbox ? null : connectors.failure();
    ExitCode code = report.print(context.output(), connectFailure == null ? unchecked : null);
    if (connectFailure != null) {
      throw connectFailure;
    }
    return code;
  }

  /**
   * Runs the monitor's checks, including those of any one-table setup. Those checks need the
   * connectors, because their settings name the slots, and their offsets hold the possible gaps.
   */
  private static MonitorView pollForOneTable(Context context, ConnectorStates connectors) {
    MonitorView monitor = poll(context, List.of());
    if (context.hasConnect()
        && !(monitor.oneTableOutboxes().isEmpty() && monitor.tablesWithoutSlot().isEmpty())) {
      monitor = poll(context, connectors.selected());
    }
    monitor.uncountedRows().forEach(context.output()::warning);
    return monitor;
  }

  private static MonitorView poll(Context context, List<Connector> connectors) {
    MonitorView monitor = MonitorView.of(context, connectors);
    if (!monitor.failure().isEmpty()) {
      context.output().warning("The monitor's rules were not checked: " + monitor.failure());
    }
    return monitor;
  }

  private @Nullable Duration limit() {
    return maxDelay == null ? null : Times.duration("--max-delay", maxDelay);
  }

  /** Returns the outbox's connectors, each with its state. */
  private List<String> connectorsOf(
      PostgresDatabase database, String table, ConnectorStates connectors) throws SQLException {
    Outbox outbox = Registry.get(database, table);
    isEmbeddedOnly &= outbox.hasEmbeddedRelay(database);
    return connectors.of(outbox);
  }

  private static Backlog backlog(PostgresDatabase database, String table) throws SQLException {
    return database
        .query(
            BACKLOG,
            row ->
                new Backlog(
                    row.getObject(1, Long.class), row.getObject(2, Long.class), row.getBoolean(3)),
            table)
        .stream()
        .findFirst()
        .orElse(new Backlog(null, null, false));
  }
}
