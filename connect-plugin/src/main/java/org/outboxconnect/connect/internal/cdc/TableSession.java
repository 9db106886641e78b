package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.hold.Culprit;
import org.outboxconnect.connect.internal.cdc.pending.TableOnly;
import org.outboxconnect.connect.internal.cdc.read.Records;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.delivery.Receipt;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Relays the outboxes from their tables while the slot or the publication is broken. It creates the
 * slot again, and ends as soon as the slot can be streamed.
 *
 * <p>The slot is created only after Kafka has acknowledged a heartbeat that follows the backlog. A
 * slot that was created earlier would retain WAL, and could be invalidated again.
 */
final class TableSession implements SlotSession {

  private static final Logger LOG = LoggerFactory.getLogger(TableSession.class);

  private final TaskServices services;
  private final CdcStore store;
  private final List<Baseline> baselines;
  private final Findings findings;
  private final Records rows;
  private final Dispatcher dispatcher;
  private final BackgroundJob checks;
  private final BackgroundJob repairs;
  private @Nullable Receipt heartbeat;
  private volatile String reported = "";
  private long nextCheckNanos;

  /**
   * @param store a new connection to the database, which the session closes
   * @param baselines the infinite baselines of the slot's outboxes
   */
  TableSession(TaskServices services, CdcStore store, List<Baseline> baselines)
      throws SQLException {
    CdcConfig config = services.config();
    this.services = services;
    this.store = store;
    this.baselines = baselines;
    this.findings = findingsOf(baselines);
    this.rows =
        new TableOnly(baselines, store, services.progress().unsettled, config, services.ticker());
    this.dispatcher = new Dispatcher(services, store, UUID.randomUUID().toString());
    this.checks = new BackgroundJob(services.threads().apply("outbox-heartbeat-" + config.slot()));
    this.repairs = new BackgroundJob(services.threads().apply("outbox-repair-" + config.slot()));
    this.nextCheckNanos = services.ticker().nanos();
  }

  private static Findings findingsOf(List<Baseline> baselines) {
    Map<String, String> installations = new LinkedHashMap<>();
    baselines.forEach(
        each -> installations.put(each.outbox().plainName(), each.outbox().installation()));
    return new Findings(
        installations,
        new LinkedHashSet<>(installations.values()),
        List.of(),
        List.of(),
        List.of());
  }

  /** Reports undone commits, because this session's records replace the offset that shows them. */
  @Override
  public void start() throws SQLException {
    Position stored = services.storedOffset().get();
    if (stored.isFrom(services.config()) && stored.commitLsn() > store.slot().endOfWal()) {
      store
          .slot()
          .reportGap(
              "the stored offset %s lies beyond the end of the WAL, so a restore or promotion has undone commits"
                  .formatted(PgOutput.lsnText(stored.commitLsn())));
    }
  }

  @Override
  public List<SourceRecord> poll() throws SQLException, InterruptedException {
    checks.throwIfFailed();
    repairs.throwIfFailed();
    if (heartbeat != null && heartbeat.isAcknowledgedWithHeartbeats()) {
      heartbeat = null;
      repairs.request(this::repair);
    }
    if (services.ticker().nanos() - nextCheckNanos >= 0) {
      nextCheckNanos = services.ticker().nanos() + services.config().heartbeatInterval().toNanos();
      checks.request(this::check);
    }
    return dispatcher.next(rows, findings);
  }

  private void repair() throws SQLException {
    try {
      store.pendingRows().repairSlot();
    } catch (SQLException e) {
      LOG.warn(
          "Cannot create slot [{}], so its events are still read from the table: {}",
          services.config().slot(),
          Problem.of(e, services.config()).cause());
      return;
    }
    check();
  }

  /** Throws, and so ends the session, if the slot can be streamed or the outboxes have changed. */
  private void check() throws SQLException {
    var unused =
        store.runUnlessLocked(
            () -> {
              try {
                store.register();
              } catch (Problem.Blocked blocked) {
                if (blocked.concernsStream()
                    && store.pendingRows().baselines(false).equals(baselines)) {
                  report(String.valueOf(blocked.getMessage()));
                  return;
                }
              }
              throw new RetriableException("The slot or its outboxes have changed");
            });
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
    dispatcher.sent(records, receipt, rows);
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
