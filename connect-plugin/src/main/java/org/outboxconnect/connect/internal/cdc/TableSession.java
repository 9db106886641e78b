package org.outboxconnect.connect.internal.cdc;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.hold.Culprit;
import org.outboxconnect.connect.internal.cdc.pending.TableOnly;
import org.outboxconnect.connect.internal.cdc.read.Records;
import org.outboxconnect.connect.internal.cdc.slot.Heartbeats;
import org.outboxconnect.connect.internal.cdc.slot.Slot;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.delivery.gate.Receipt;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Relays the outboxes from their tables while the slot or the publication is broken. It creates the
 * slot again, unless an operator has dropped it for good, and ends as soon as the slot can be
 * streamed.
 *
 * <p>The slot is created only after Kafka has acknowledged a heartbeat that follows the backlog. A
 * slot that was created earlier would retain WAL, and could be invalidated again.
 *
 * <p>While Kafka is stalled, Connect does not poll the task, so the server ends the idle
 * connection. The next poll then fails, and a new session continues with the rows that are still
 * waiting.
 */
final class TableSession implements SlotSession {

  private static final Logger LOG = LoggerFactory.getLogger(TableSession.class);

  private final TaskServices services;
  private final CdcStore store;
  private final List<Baseline> baselines;
  private final Findings findings;
  private final Heartbeats heartbeats;
  private final Records rows;
  private final Dispatcher dispatcher;
  private final BackgroundJob checks;
  private final BackgroundJob repairs;
  private @Nullable Receipt heartbeat;
  private volatile String reported = "";

  /**
   * @param store a new connection to the database, which the session closes
   * @param findings the result of a check that has found a fault of the stream
   */
  TableSession(TaskServices services, CdcStore store, Findings findings) throws SQLException {
    CdcConfig config = services.config();
    this.services = services;
    this.store = store;
    this.baselines = store.pendingRows().baselines(false);
    if (baselines.isEmpty()) {
      throw new Problem.Blocked(requireNonNull(findings.streamFault()));
    }
    this.findings = findings;
    this.heartbeats = new Heartbeats(config.heartbeatInterval(), services.ticker());
    this.rows =
        new TableOnly(baselines, store, services.progress().unsettled, config, services.ticker());
    this.dispatcher = new Dispatcher(services, store, UUID.randomUUID().toString());
    this.checks = new BackgroundJob(services.threads().apply("outbox-heartbeat-" + config.slot()));
    this.repairs = new BackgroundJob(services.threads().apply("outbox-repair-" + config.slot()));
  }

  /** Reports undone commits, because this session's records replace the offset that shows them. */
  @Override
  public void start() throws SQLException {
    new Slot(store.slot(), services.config()).reportUndone(services.storedOffset().get());
  }

  @Override
  public List<SourceRecord> poll() throws SQLException, InterruptedException {
    checks.throwIfFailed();
    repairs.throwIfFailed();
    if (heartbeat != null && heartbeat.isAcknowledgedWithHeartbeats()) {
      heartbeat = null;
      repairs.request(this::repair);
    }
    if (heartbeats.isDue()) {
      long acknowledgedMicros = heartbeats.begin();
      checks.request(() -> writeHeartbeat(acknowledgedMicros));
    }
    return dispatcher.next(rows, findings);
  }

  private void repair() throws SQLException {
    try {
      if (!store.pendingRows().repairSlot()) {
        return;
      }
    } catch (SQLException e) {
      LOG.warn(
          "Cannot create slot [{}], so its events are still read from the table: {}",
          services.config().slot(),
          Problem.of(e, services.config()).cause());
      return;
    }
    throw new RetriableException("The slot has been created");
  }

  private void writeHeartbeat(long acknowledgedMicros) throws SQLException {
    if (!services.gate().tracksOutcomes()) {
      heartbeats.stored(services.storedOffset().get());
    }
    var unused =
        store.runUnlessLocked(() -> {
          check();
          store.writeHeartbeat(findings, acknowledgedMicros);
        });
  }

  /** Throws, and so ends the session, if the slot can be streamed or the outboxes have changed. */
  private void check() throws SQLException {
    Findings checked = store.register();
    Problem fault = checked.streamFault();
    if (fault == null || !store.pendingRows().baselines(false).equals(baselines)) {
      throw new RetriableException("The slot or its outboxes have changed");
    }
    report(fault.text());
    services.progress().report(checked);
  }

  private void report(String problem) {
    if (!problem.equals(reported)) {
      reported = problem;
      LOG.warn(
          "Reading the events of slot [{}] from the table, because it cannot be streamed. {}",
          services.config().slot(),
          problem);
    }
  }

  @Override
  public void sent(List<SourceRecord> records, Receipt receipt) {
    if (heartbeat == null && records.stream().anyMatch(ChangeEvents::isHeartbeat)) {
      heartbeat = receipt;
    }
    if (services.gate().tracksOutcomes()) {
      heartbeats.sent(records, receipt);
    }
    dispatcher.sent(records, receipt);
  }

  @Override
  public Observation.Parking parkingOf(SourceRecord record) {
    return dispatcher.parkingOf(record);
  }

  @Override
  public void park(SourceRecord record, Culprit culprit) {
    dispatcher.park(record, culprit);
  }

  @Override
  public void commit() {
    // There is no slot to confirm.
  }

  @Override
  public void abort(Exception failure) {
    try (store) {
      stop();
    }
  }

  @Override
  public void close() {
    try (store) {
      stop();
      dispatcher.finish();
    } catch (SQLException e) {
      LOG.warn("Cannot settle published rows. They will be sent again: {}", e.toString());
    }
  }

  private void stop() {
    checks.close();
    repairs.close();
    dispatcher.stop();
  }
}
