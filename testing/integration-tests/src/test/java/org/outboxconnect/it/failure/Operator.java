package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.outboxconnect.it.cdc.Acls;
import org.outboxconnect.it.cdc.AdminSession;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.ReadmeCommands;
import org.outboxconnect.stack.EmbeddedStackBuilder;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/**
 * Watches {@code outbox_status} and the arrivals. It repairs nothing, so an event that the
 * connector does not deliver by itself fails the scenario.
 */
final class Operator implements AutoCloseable {

  static final String DEFAULT_PRESET = "outbox-cdc.json";

  private static final Duration REPORT = Duration.ofSeconds(10);

  private final CdcPipeline pipeline;
  private final Ledger ledger;
  private final Load load;
  private final Consumption consumption;
  private final AdminSession session;

  Operator(CdcPipeline pipeline, Ledger ledger, Load load, Consumption consumption) {
    this.pipeline = pipeline;
    this.ledger = ledger;
    this.load = load;
    this.consumption = consumption;
    this.session = new AdminSession(pipeline);
  }

  /** Short timers, and little WAL to copy. Killing a process needs no {@code fsync}. */
  static EmbeddedStackBuilder stack(EmbeddedStackBuilder stack) {
    return Acls.enable(stack)
        .workersBehindProxies()
        .postgresSetting("fsync", "off")
        .postgresSetting("min_wal_size", "32MB")
        .postgresSetting("max_wal_size", "64MB")
        .workerSetting("offset.flush.interval.ms", "200")
        .workerSetting("scheduled.rebalance.max.delay.ms", "0")
        .workerSetting("session.timeout.ms", "6000")
        .workerSetting("heartbeat.interval.ms", "1000");
  }

  /** A preset with short timers. */
  static ConnectorFile connector(CdcPipeline pipeline, String preset) {
    return pipeline
        .packagedConnector(preset)
        .with("heartbeat.interval.ms", "250")
        .with("status.update.interval.ms", "100")
        .with("retriable.restart.connector.wait.ms", "250");
  }

  /** Returns a time before which every commit has been delivered. No gap is showing. */
  Instant begin() throws Exception {
    Instant now = Instant.now();
    Set<UUID> pending = ledger.expected();
    await("earlier events", pending);
    session.texts("SELECT outbox_clear_gap()");
    assertThat(status("possible_gap")).isEmpty();
    return now;
  }

  /** Waits until {@code outbox_status} shows a problem whose code starts like this. */
  void awaitProblem(String code) throws Exception {
    Wait.until(GENEROUS, () -> status("problem_code").startsWith(code));
    assertThat(status("problem_code")).as("outbox_status.problem_code").startsWith(code);
    requireMarkedRowsDelivered();
  }

  /** Runs files of {@code schema}, with settings like {@code -c outbox.table_name=other}. */
  void psql(String settings, String... files) throws Exception {
    ReadmeCommands.run(
        pipeline,
        "PGOPTIONS='%s' psql -v ON_ERROR_STOP=1 -f schema/%s"
            .formatted(settings, String.join(" -f schema/", files)));
  }

  /**
   * Returns when every event so far has arrived, the slot streams, and no problem or gap is
   * showing.
   */
  void awaitRecovery() throws Exception {
    awaitRecoveryOfAllBut(Set.of());
    assertThat(status("possible_gap")).as("outbox_status.possible_gap").isEmpty();
  }

  /** The same, but the events of undone commits may be missing if a possible gap is reported. */
  String awaitRecovery(Set<UUID> undone) throws Exception {
    awaitRecoveryOfAllBut(undone);
    Wait.until(REPORT, () -> !status("possible_gap").isEmpty());
    String gap = status("possible_gap");
    ledger.excuse(undone, new Excuse(gap));
    long missing = undone.stream().filter(id -> !consumption.has(id)).count();
    return "%d of %d undone events are missing, possible gap [%s]"
        .formatted(missing, undone.size(), gap);
  }

  private void awaitRecoveryOfAllBut(Set<UUID> undone) throws Exception {
    load.awaitOpenTransactions();
    Set<UUID> pending = ledger.expected();
    pending.removeAll(undone);
    await("recovery", pending);
    awaitConfirmation();
    Wait.until(GENEROUS, () -> status("problem").isEmpty());
    assertThat(status("problem")).as("outbox_status.problem").isEmpty();
    requireMarkedRowsDelivered();
  }

  /** Waits until the slot has confirmed everything that is in the WAL now. */
  void awaitConfirmation() throws SQLException {
    String passed =
        "SELECT 1 FROM pg_replication_slots WHERE slot_name = 'outbox' AND active AND confirmed_flush_lsn >= '%s'"
            .formatted(session.texts("SELECT pg_current_wal_insert_lsn()").get(0));
    Wait.require("the slot to confirm", GENEROUS, () -> !session.texts(passed).isEmpty());
  }

  /**
   * Deletes the rows as a cleanup job would, so that no later read of the table can hide a wrong
   * mark.
   */
  void requireMarkedRowsDelivered() throws Exception {

    Set<UUID> marked = ids("DELETE FROM outbox WHERE published_at IS NOT NULL RETURNING id");
    marked.retainAll(ledger.events(each -> true)); // not those of an earlier scenario
    if (!Wait.until(GENEROUS, () -> marked.stream().allMatch(consumption::has))) {
      assertThat(Checker.marks(marked, consumption.records())).isEmpty();
    }
  }

  /** A column of {@code outbox_status}; empty for NULL. */
  String status(String column) throws SQLException {
    return status(column, "outbox");
  }

  String status(String column, String table) throws SQLException {
    return session
        .texts(
            "SELECT concat(%s) FROM outbox_status WHERE outbox_table = '%s'"
                .formatted(column, pipeline.qualified(table)))
        .get(0);
  }

  Set<UUID> ids(String query) throws SQLException {
    return session.texts(query).stream().map(UUID::fromString).collect(Collectors.toSet());
  }

  private void await(String what, Set<UUID> pending) throws Exception {
    boolean arrived =
        Wait.until(
            GENEROUS,
            () -> {
              pending.removeIf(consumption::has);
              return pending.isEmpty();
            });
    if (!arrived) {

      throw new AssertionError(
          "Waiting for %s: %d events are missing, for example %s. Status %s, connector %s"
              .formatted(
                  what,
                  pending.size(),
                  ledger.describe(pending),
                  status("outbox_status"),
                  pipeline.rest().status(CONNECTOR)));
    }
  }

  @Override
  public void close() {

    session.close();
  }
}
