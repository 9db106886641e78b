package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.Acls;
import org.outboxconnect.it.cdc.AdminSession;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.ReadmeCommands;
import org.outboxconnect.stack.EmbeddedStackBuilder;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/**
 * Watches {@code outbox_status} and the task, and applies a remedy only while an error is showing.
 * So an event that is stuck without an error never arrives, and fails the scenario.
 */
final class Operator implements AutoCloseable {

  static final String DEFAULT_PRESET = "outbox-cdc.json";

  private static final Duration REPORT = Duration.ofSeconds(10);
  private static final String DEADLOCK = "40P01";
  private static final String MISSED_ROWS =
      """
      SELECT id FROM outbox WHERE published_at IS NULL
        AND position <= (SELECT baseline FROM outbox_marks WHERE outbox_table = 'outbox'::regclass)
      EXCEPT SELECT id FROM outbox_fallback
      """;

  private final CdcPipeline pipeline;
  private final Ledger ledger;
  private final Load load;
  private final Consumption consumption;
  private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
  private final AdminSession session;
  private final AdminSession housekeeper;
  private Future<?> housekeeping;

  Operator(CdcPipeline pipeline, Ledger ledger, Load load, Consumption consumption) {
    this.pipeline = pipeline;
    this.ledger = ledger;
    this.load = load;
    this.consumption = consumption;
    this.session = new AdminSession(pipeline);
    this.housekeeper = new AdminSession(pipeline);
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

  /** Calls {@code outbox_mark_published} all the time, as a scheduler would. */
  void startHousekeeping() {
    housekeeping = scheduler.scheduleWithFixedDelay(this::mark, 0, 200, TimeUnit.MILLISECONDS);
  }

  private void mark() {
    try {
      housekeeper.texts("SELECT outbox_mark_published()");
    } catch (SQLException failure) {
      if (!Database.isOutage(failure) && !DEADLOCK.equals(failure.getSQLState())) {
        throw new IllegalStateException(failure);
      }
    }
  }

  /** Returns a time before which every commit has been delivered. No gap is showing. */
  Instant begin() throws Exception {
    Instant now = Instant.now();
    Set<UUID> pending = ledger.expected();
    await("earlier events", pending, () -> {});
    session.texts("SELECT outbox_clear_gap()");
    assertThat(status("possible_gap")).isEmpty();
    return now;
  }

  /** Waits until {@code outbox_status} shows this problem. */
  String awaitProblem(String part) throws Exception {
    Wait.until(GENEROUS, () -> status("problem").contains(part));
    String problem = status("problem");
    assertThat(problem).as("outbox_status.problem").contains(part);
    requireMarkedRowsDelivered();
    return problem;
  }

  /** Waits until the task has failed with this cause. */
  void awaitFailure(String part) {
    Wait.require("the task to fail", GENEROUS, () -> pipeline.rest().status(CONNECTOR).failed());
    assertThat(pipeline.rest().status(CONNECTOR).traces()).contains(part, "slot-recovery.md");
  }

  /** Runs files of {@code schema}, with settings like {@code -c outbox.table_name=other}. */
  void psql(String settings, String... files) throws Exception {
    ReadmeCommands.run(
        pipeline,
        "PGOPTIONS='%s' psql -v ON_ERROR_STOP=1 -f schema/%s"
            .formatted(settings, String.join(" -f schema/", files)));
  }

  /** The first step of {@code docs/operations/slot-recovery.md}. */
  void repairSlot() throws Exception {
    psql("", "recovery/repair_slot.sql", "admin/2_publication.sql", "admin/3_slot.sql");
  }

  /** The transient events of the transactions that were open at some point between two times. */
  Set<UUID> transientEvents(Instant from, Instant to) throws Exception {
    Wait.require("the end of the window", GENEROUS, () -> Instant.now().isAfter(to));
    load.awaitOpenTransactions();
    return ledger.events(
        each ->
            each.mode() != OutboxMode.RETAINED
                && !each.end().isBefore(from)
                && !each.begin().isAfter(to));
  }

  /** Returns when every event so far has arrived and no problem is showing. */
  void recover() throws Exception {
    recoverAllBut(Set.of());
  }

  /** The same, but some events may be missing if a possible gap is reported. */
  String recover(Set<UUID> atRisk, Excuse.Reason reason) throws Exception {
    recoverAllBut(atRisk);
    Wait.until(REPORT, () -> !status("possible_gap").isEmpty());
    String gap = status("possible_gap");
    ledger.excuse(atRisk, new Excuse(reason, gap));
    long missing = atRisk.stream().filter(id -> !consumption.has(id)).count();
    return "%d of %d events at risk are missing, possible gap [%s]"
        .formatted(missing, atRisk.size(), gap);
  }

  private void recoverAllBut(Set<UUID> atRisk) throws Exception {
    load.awaitOpenTransactions();
    Set<UUID> pending = ledger.expected();
    pending.removeAll(atRisk);
    await("recovery", pending, this::resendIfAdvised);
    awaitConfirmation();
    Wait.until(
        GENEROUS,
        () -> {
          resendIfAdvised();
          return status("problem").isEmpty();
        });
    assertThat(status("problem")).as("outbox_status.problem").isEmpty();
    requireMarkedRowsDelivered();
  }

  private void resendIfAdvised() throws Exception {
    if (status("problem").contains("Resend")) {
      load.awaitOpenTransactions();
      // Fallback rows have to arrive without help, and in order.
      if (status("fallback_rows").equals("0")) {
        ledger.resent(ids(MISSED_ROWS));
        psql("", "recovery/resend.sql");
      }
    }
  }

  /** Waits until the slot has confirmed everything that is in the WAL now. */
  void awaitConfirmation() throws SQLException {
    String passed =
        "SELECT 1 FROM pg_replication_slots WHERE slot_name = 'outbox' AND confirmed_flush_lsn >= '%s'"
            .formatted(session.texts("SELECT pg_current_wal_insert_lsn()").get(0));
    Wait.require("the slot to confirm", GENEROUS, () -> !session.texts(passed).isEmpty());
  }

  /** Deletes the rows as a cleanup job would, so that no later resend can hide a wrong mark. */
  void requireMarkedRowsDelivered() throws Exception {
    if (housekeeping.isDone()) {
      housekeeping.get();
    }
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

  private interface Step {
    void run() throws Exception;
  }

  private void await(String what, Set<UUID> pending, Step meanwhile) throws Exception {
    boolean arrived =
        Wait.until(
            GENEROUS,
            () -> {
              meanwhile.run();
              pending.removeIf(consumption::has);
              return pending.isEmpty();
            });
    if (!arrived) {
      meanwhile.run();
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
    scheduler.shutdownNow();
    housekeeper.close();
    session.close();
  }
}
