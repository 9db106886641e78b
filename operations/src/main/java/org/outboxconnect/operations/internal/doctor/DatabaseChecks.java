package org.outboxconnect.operations.internal.doctor;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.operations.internal.install.Registration;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.operations.internal.server.ServerRisk;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.internal.OutboxProblem;
import org.outboxconnect.schema.internal.RelayInstance;

/** The outboxes, as {@code outbox_status} describes them, and their slots. */
final class DatabaseChecks {

  private static final String STATUS =
      """
      SELECT *, extract(epoch FROM relay_delay)::bigint AS delay_seconds, extract(epoch FROM fallback_age)::bigint AS fallback_seconds,
        CASE WHEN last_publish_error_at >= now() - relay_delay THEN last_publish_error END AS blocking_error
      FROM outbox_status WHERE outbox_table = ?
      """;

  /** PostgreSQL 16 and older have no column failover. */
  private static final String WITHOUT_FAILOVER =
      """
      SELECT slot_name FROM pg_replication_slots AS slot WHERE slot_name = ANY (?::text[])
        AND (EXISTS (SELECT FROM pg_replication_slots WHERE slot_type = 'physical' AND NOT temporary)
             OR EXISTS (SELECT FROM pg_stat_replication WHERE application_name = 'walreceiver'))
        AND (to_jsonb(slot) ->> 'failover' IS DISTINCT FROM 'true' OR current_setting('synchronized_standby_slots', true) = '')
      """;

  private static final String IN_OTHER_PUBLICATIONS =
      """
      SELECT DISTINCT pubname FROM pg_publication_tables JOIN outbox_status ON relay = 'cdc' AND shards = 1 AND publication_name = pubname
      JOIN pg_publication USING (pubname)
      WHERE format('%I.%I', schemaname, tablename) = ? AND pubname <> ? AND NOT puballtables ORDER BY 1
      """;

  /**
   * Debezium's class confirms heartbeats with the worker's offset flush, by default once a minute.
   */
  private static final long MAX_DELAY_SECONDS = 180;

  /** As in status and the monitor. */
  private static final long MAX_POLLING_DELAY_SECONDS = 60;

  private static final String WAITING = "Events are not delivered";

  private final PostgresDatabase database;
  private final Report report;

  DatabaseChecks(PostgresDatabase database, Report report) {
    this.database = database;
    this.report = report;
  }

  List<Outbox> run() throws Exception {
    database.requirePrimary();
    if (database.locate("outbox_registry").isEmpty()) {
      withoutRegistry();
      return List.of();
    }
    Registry.requireOneOwner(database);
    List<Outbox> outboxes = Registry.all(database);
    String home = Registry.home(database);
    for (String other : database.schemasWith("outbox_registry")) {
      if (!database.holds("SELECT quote_ident(?) = ?", other, home)) {
        report.unchecked(
            "The installation in schema " + other,
            "run `outboxctl doctor --schema %s`.".formatted(TerminalText.shellWord(other)));
      }
    }
    if (outboxes.isEmpty()) {
      report.error(
          "no-relay",
          database.url().database(),
          "No outbox is registered",
          WAITING,
          Registry.EMPTY);
      return outboxes;
    }
    for (Outbox outbox : outboxes) {
      database.query(STATUS, row -> status(outbox, row), outbox.table());
    }
    if (outboxes.stream()
        .noneMatch(
            state -> state.needsSlot() || state.isPolled() || report.hasError(state.table()))) {
      withoutRelay(outboxes);
    }
    for (Outbox state : outboxes) {
      if (state.needsSlot()) {
        slots(state);
      }
    }
    server(
        outboxes.stream()
            .filter(Outbox::needsSlot)
            .flatMap(each -> each.slots().stream())
            .toList());
    new GrantChecks(database, report).run(outboxes);
    new AdoptionChecks(database, report).run();
    return outboxes;
  }

  private void server(List<String> slots) throws SQLException {
    String name = database.url().database();
    for (ServerRisk risk :
        slots.isEmpty() ? List.<ServerRisk>of() : ServerRisk.of(database, slots)) {
      if (risk.isHarmful()) {
        report.error(risk.rule(), name, risk.problem(), risk.impact(), risk.fix());
      } else {
        report.warn(risk.rule(), name, risk.problem(), risk.impact(), risk.fix());
      }
    }
  }

  private void withoutRegistry() throws SQLException {
    if (database.locate("outbox_marks").isPresent()) {
      report.error(
          "schema-outdated",
          database.url().database(),
          "The outbox migrations are older than this version",
          "Nothing checks that writers, slot and connector agree, and OutboxCdcSource cannot run",
          "run `outboxctl install`");
    } else if (database.locate(InboxChecks.MARKER).isEmpty()) {
      report.error(
          "not-installed",
          database.url().database(),
          "The database has neither an outbox nor an inbox",
          "Writers and relays fail",
          "check --url and --schema, or run `outboxctl install`");
    }
  }

  private void withoutRelay(List<Outbox> outboxes) throws Exception {
    List<String> reasons = new ArrayList<>(List.of("No relay has registered"));
    report.ifPermitted(
        "The slot",
        () ->
            reasons.add(
                String.valueOf(
                    database.text(
                        "SELECT outbox_relay_obstacle(?::regclass)", outboxes.get(0).table()))));
    report.error(
        "no-relay",
        database.url().database(),
        String.join(", and ", reasons),
        WAITING,
        "run `outboxctl install --connect URL`");
  }

  private String status(Outbox outbox, ResultSet row) throws SQLException {
    String table = outbox.table();
    OutboxProblem problem = OutboxProblem.read(row);
    if (problem != null) {
      problem(outbox, problem);
    } else if (row.getLong("delay_seconds")
        > (outbox.isPolled() ? MAX_POLLING_DELAY_SECONDS : MAX_DELAY_SECONDS)) {
      delayed(outbox, row);
    } else if (row.getLong("fallback_rows") > 0
        && (!row.getString("relay").equals("cdc")
            || row.getLong("fallback_seconds") > MAX_DELAY_SECONDS)) {
      report.error(
          "fallback-rows",
          table,
          row.getLong("fallback_rows") + " events were written while no slot worked",
          "They stay in the table until they are resent",
          "run `outboxctl recover`");
    }
    if (row.getString("possible_gap") != null) {
      report.error(
          "possible-gap",
          table,
          row.getString("possible_gap"),
          "Events may have been lost",
          "write the lost events again (docs/operations/slot-recovery.md#what-can-still-be-lost), then run `%s`"
              .formatted(Outbox.clearGap(database, table)));
    }
    undeliverable(table, row);
    return table;
  }

  private void problem(Outbox outbox, OutboxProblem problem) throws SQLException {
    boolean mayBeNew = !outbox.hadSlot() && problem.code().equals("slot_missing");
    report.error(
        "outbox-problem",
        outbox.table(),
        problem.text(),
        "Some or all events are not delivered",
        outbox.original(database) != null
            ? Registration.remedyForCopy(database)
            : problem.remedy()
                + (mayBeNew ? ", or `outboxctl install` if it never had a slot" : ""));
  }

  /** The delay includes the events that wait behind parked ones. */
  private void delayed(Outbox outbox, ResultSet row) throws SQLException {
    List<RelayInstance> instances = outbox.instances(database);
    String holders =
        instances.isEmpty()
            ? " No relay is polling it."
            : " It is polled by %s.".formatted(instances);
    report.error(
        "relay-delayed",
        outbox.table(),
        "The relay is %d s behind.%s Last publish error in that time: %s"
            .formatted(
                row.getLong("delay_seconds"),
                outbox.isPolled() ? holders : "",
                Objects.requireNonNullElse(row.getString("blocking_error"), "none")),
        "Events arrive late or not at all",
        row.getLong("parked_events") > 0
            ? "resolve the parked events first, because later events of their aggregates wait for them"
            : "fix the findings on its connector and topics, or read the worker's log"
                + (outbox.isPolled()
                    ? "; for an embedded relay, start the application or read its log"
                    : ""));
  }

  private void undeliverable(String table, ResultSet row) throws SQLException {
    if (row.getLong("parked_events") > 0) {
      report.error(
          "parked-events",
          table,
          "%d events are parked, the first because of: %s"
              .formatted(row.getLong("parked_events"), row.getString("parked_reason")),
          "They and the later events of their aggregates wait",
          "see `outboxctl parked list --outbox %s`, then retry or discard them"
              .formatted(TerminalText.shellWord(table)));
    }
    if (row.getLong("quarantined_events") > 0) {
      report.warn(
          "quarantined-events",
          table,
          row.getLong("quarantined_events") + " events were quarantined",
          "Consumers have not received them",
          "see `outboxctl quarantine list --outbox %s`, then retry or discard them"
              .formatted(TerminalText.shellWord(table)));
    }
  }

  private void slots(Outbox state) throws SQLException {
    String[] slots = state.slots().toArray(String[]::new);
    String walLevel = database.text("SHOW wal_level");
    if (!"logical".equals(walLevel)) {
      report.error(
          "wal-level",
          database.url().database(),
          "wal_level is " + walLevel,
          "No slot can be created, so CDC delivers nothing",
          "run `ALTER SYSTEM SET wal_level = logical`, and restart PostgreSQL; or run `outboxctl install --relay polling`");
    }
    if (!report.hasError(state.table())) {
      for (String slot :
          database.query(
              "SELECT slot_name FROM pg_replication_slots WHERE slot_name = ANY (?::text[]) AND NOT active",
              row -> row.getString(1),
              (Object) slots)) {
        report.error(
            "slot-inactive",
            "slot " + slot,
            "No connector is reading the slot",
            WAITING + ", and WAL accumulates",
            "resume or repair the connector; if there is none, create it with `outboxctl install --connect URL`");
      }
    }
    for (String other :
        database.query(
            IN_OTHER_PUBLICATIONS, row -> row.getString(1), state.table(), state.publication())) {
      report.error(
          "two-relays",
          state.table(),
          "It is also in publication [%s], which the connector of another outbox reads"
              .formatted(other),
          "Its events arrive twice",
          "run `ALTER PUBLICATION %s DROP TABLE %s`"
              .formatted(Sql.identifier(other), state.table()));
    }
    for (String slot : database.query(WITHOUT_FAILOVER, row -> row.getString(1), (Object) slots)) {
      report.warn(
          "failover-unsafe",
          "slot " + slot,
          "The server has a standby, but the slot is not a failover slot or synchronized_standby_slots is empty",
          "A promotion can lose undelivered events, or undo commits whose events were delivered",
          "follow docs/operations/failover.md; it needs PostgreSQL 17 or newer");
    }
  }
}
