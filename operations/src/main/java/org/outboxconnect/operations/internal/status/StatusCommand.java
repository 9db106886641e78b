package org.outboxconnect.operations.internal.status;

import static org.outboxconnect.operations.internal.status.StatusReport.option;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.server.Connector;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.OutboxOption;
import org.outboxconnect.operations.internal.server.Readers;
import org.outboxconnect.operations.internal.status.StatusReport.ConsumerRow;
import org.outboxconnect.operations.internal.status.StatusReport.OutboxRow;
import org.outboxconnect.schema.internal.OutboxProblem;
import org.outboxconnect.schema.internal.RelayInstance;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code status}. */
@Command(
    name = "status",
    description = {
      "Show each outbox with its relay, the instances that poll it, its delay, and the events that need attention.",
      "With --connect it also shows the connectors. Exits with 1 if anything needs attention. It needs the outbox's monitor role, and pg_monitor to count dead letters."
    })
public final class StatusCommand extends Subcommand {

  private static final String STATUS =
      """
      SELECT *, (extract(epoch FROM relay_delay) * 1000)::bigint AS delay_ms,
        CASE WHEN last_publish_error_at >= now() - coalesce(relay_delay, '5 minutes') THEN last_publish_error END AS blocking_error
      FROM outbox_status WHERE outbox_table = ?
      """;

  private static final String MAY_READ =
      """
      SELECT has_schema_privilege(relnamespace, 'USAGE') AND has_table_privilege(pg_class.oid, 'SELECT')
      FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE relname = 'outbox_registry' AND nspname = ?
      """;

  private static final String DEAD_LETTERS =
      "SELECT consumer, count(*), min(parked_at) FROM inbox_parked GROUP BY 1 ORDER BY 1";

  @Mixin private OutboxOption selected = new OutboxOption();

  @Option(
      names = "--max-delay",
      paramLabel = "DURATION",
      description = "The longest delay that is fine. Default: 60s.")
  private String maxDelay = "60s";

  private final StatusReport report = new StatusReport();
  private boolean isEmbeddedOnly = true;
  private @Nullable List<Connector> cluster;
  private @Nullable CommandException connectFailure;

  @Override
  protected ExitCode run(Context context) throws SQLException {
    Duration limit = Times.duration("--max-delay", maxDelay);
    if (context.hasStore()) {
      return new StoreStatus(context, report).print(selected, limit);
    }
    PostgresDatabase database = context.database();
    database.requirePrimary();
    boolean hasInbox = database.locate("inbox_parked").isPresent();
    List<ConsumerRow> consumers = hasInbox ? consumers(context) : List.of();
    List<String> homes = selected.isGiven() ? List.of() : database.schemasWith("outbox_registry");
    List<OutboxRow> outboxes = new ArrayList<>();
    if (homes.size() < 2) {
      outboxes.addAll(
          rows(
              context,
              hasInbox ? selected.allIfInstalled(database) : selected.all(database),
              limit));
    }
    for (String home : homes.size() < 2 ? List.<String>of() : homes) {
      if (database.holds(MAY_READ, home)) {
        database.prefer(home);
        report.schemaOption = " --schema " + TerminalText.shellWord(home);
        outboxes.addAll(rows(context, selected.all(database), limit));
      } else {
        context
            .output()
            .warning(
                "This role may not read the outboxes of the installation in schema %s."
                    .formatted(home));
      }
    }
    if (homes.size() > 1 && outboxes.isEmpty()) {
      throw CommandException.refused(
          "No outbox can be read", "grant %s to this role".formatted(context.role("monitor")));
    }
    String unchecked =
        context.hasConnect() || isEmbeddedOnly ? "" : " Add --connect to check the connectors too.";
    ExitCode code =
        report.print(
            context.output(), outboxes, consumers, connectFailure == null ? unchecked : null);
    if (connectFailure != null) {
      throw connectFailure;
    }
    return code;
  }

  private List<ConsumerRow> consumers(Context context) throws SQLException {
    if (context
        .database()
        .holds("SELECT has_column_privilege('inbox_parked', 'parked_at', 'SELECT')")) {
      return context.database().query(DEAD_LETTERS, this::read);
    }
    report.add("Dead letters cannot be counted. [Hint: grant pg_monitor to this role]");
    return List.of();
  }

  private List<OutboxRow> rows(Context context, List<Outbox> outboxes, Duration limit)
      throws SQLException {
    PostgresDatabase database = context.database();
    List<OutboxRow> rows = new ArrayList<>();
    for (Outbox outbox : outboxes) {
      boolean isSpare = !outbox.isInUse() && outboxes.stream().anyMatch(Outbox::isInUse);
      List<String> connectors =
          context.hasConnect() && !isSpare ? connectors(context, outbox) : List.of();
      List<RelayInstance> holders = outbox.instances(database);
      List<String> instances = holders.stream().map(Object::toString).toList();
      if (outbox.isPolled() && instances.isEmpty() && !context.hasConnect()) {
        report.noteNoRelay(outbox.table());
      }
      isEmbeddedOnly &= isSpare || holders.stream().anyMatch(RelayInstance::isEmbedded);
      rows.addAll(
          database.query(
              STATUS,
              row ->
                  read(
                      database, outbox.table(), connectors, instances, row, isSpare ? null : limit),
              outbox.table()));
      boolean replaying = database.holds("SELECT outbox_is_replaying(?::regclass)", outbox.table());
      report.note(
          replaying,
          outbox.table(),
          "a replay is running or was interrupted",
          "replay --resume" + option(outbox.table()));
    }
    return rows;
  }

  /** The database's state does not wait for a worker that does not answer. */
  private List<String> connectors(Context context, Outbox outbox) throws SQLException {
    try {
      if (cluster == null && connectFailure == null) {
        cluster = context.selectedConnectors();
      }
    } catch (CommandException failure) {
      if (failure.exitCode() == ExitCode.USAGE) {
        throw failure;
      }
      connectFailure = failure;
    }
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
      report.add(
          "%s: no connector is known to relay it. %s. [Hint: if one does, name it with --connector]"
              .formatted(outbox.table(), readers.doubt()));
    } else {
      report.note(
          connectors.isEmpty(),
          outbox.table(),
          "no connector relays it",
          "install" + option(outbox.table()));
    }
    for (Connector each : connectors) {
      String problem = "connector %s is %s".formatted(each.name(), each.state());
      report.note(!each.state().equals("RUNNING"), outbox.table(), problem, "doctor");
    }
    return connectors.stream().map(each -> "%s (%s)".formatted(each.name(), each.state())).toList();
  }

  private OutboxRow read(
      PostgresDatabase database,
      String table,
      List<String> connectors,
      List<String> instances,
      ResultSet row,
      @Nullable Duration limit)
      throws SQLException {
    OutboxProblem problem = OutboxProblem.read(row);
    OutboxRow status =
        new OutboxRow(
            table,
            row.getString("relay"),
            connectors,
            instances,
            row.getObject("delay_ms") == null ? null : Duration.ofMillis(row.getLong("delay_ms")),
            row.getLong("fallback_rows"),
            row.getLong("parked_events"),
            row.getLong("quarantined_events"),
            problem == null ? null : problem.code());
    if (limit != null) {
      report.noteDelay(status, limit);
    }
    report.note(
        status.fallback() > 0, table, "events were written without a working slot", "recover");
    report.note(status.parked() > 0, table, "events are parked", "parked list" + option(table));
    report.note(
        status.quarantined() > 0,
        table,
        "events are quarantined (listing them needs --bootstrap-server)",
        "quarantine list" + option(table));
    if (problem != null) {
      report.note(true, table, problem.text(), "doctor");
    }
    String gap = row.getString("possible_gap");
    if (gap != null) {
      report.add(
          "%s: events may be lost: %s. [Hint: unless you have already, run `outboxctl recover%s`; write the lost events again, then run `%s`]"
              .formatted(table, gap, report.schemaOption, Outbox.clearGap(database, table)));
    }
    report.noteError(status, row.getString("blocking_error"));
    return status;
  }

  private ConsumerRow read(ResultSet row) throws SQLException {
    report.note(true, row.getString(1), "records are dead-lettered", "dead-letters list");
    return new ConsumerRow(row.getString(1), row.getLong(2), row.getTimestamp(3).toInstant());
  }
}
