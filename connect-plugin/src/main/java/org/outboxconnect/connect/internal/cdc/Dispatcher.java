package org.outboxconnect.connect.internal.cdc;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.hold.Culprit;
import org.outboxconnect.connect.internal.cdc.hold.Holding;
import org.outboxconnect.connect.internal.cdc.hold.Parking;
import org.outboxconnect.connect.internal.cdc.pending.Settler;
import org.outboxconnect.connect.internal.cdc.read.Records;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.delivery.gate.Receipt;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes one session's records through the stage that holds events, and settles their rows once
 * Kafka has acknowledged them. Both kinds of session use it, with and without a slot.
 */
final class Dispatcher {

  private static final Logger LOG = LoggerFactory.getLogger(Dispatcher.class);

  private static final int LARGE_BATCH = 1_000;
  private static final int MAX_IN_LARGE_BATCHES = 8_000;

  private final Deque<Receipt> large = new ArrayDeque<>();
  private final TaskServices services;
  private final Settler settler;
  private final BackgroundJob settling;
  private final @Nullable Holding holding;

  /** Call it while no process is reading the slot. */
  Dispatcher(TaskServices services, CdcStore store, String session) throws SQLException {
    CdcConfig config = services.config();
    Progress progress = services.progress();
    Parking parking = services.parking();
    this.services = services;
    this.holding =
        parking == null ? null : new Holding(store, config, session, parking, services.ticker());
    this.settler =
        new Settler(
            store.openSettling(),
            progress.unsettled,
            config.heartbeatInterval(),
            services.ticker());
    this.settling = new BackgroundJob(services.threads().apply("outbox-settle-" + config.slot()));
  }

  /** Returns the next records to send, or none after a short wait. */
  List<SourceRecord> next(Records source, Findings findings)
      throws SQLException, InterruptedException {
    settling.throwIfFailed();
    if (settler.isDue()) {
      settling.request(settler::run);
    }
    if (settler.isBehind()) {
      services.ticker().sleep(5);
      return List.of();
    }
    awaitRoom();
    return holding == null
        ? source.next(findings.installationOfOutbox().keySet())
        : holding.next(source, findings);
  }

  /**
   * Waits briefly while many records are in flight, because each garbage collection has to copy
   * them. The wait has a limit, so that a stalled partition does not stop the others.
   */
  private void awaitRoom() throws InterruptedException {
    while (!large.isEmpty() && large.getFirst().isBatchAcknowledged()) {
      large.removeFirst();
    }
    if (large.stream().mapToInt(batch -> batch.records().size()).sum() >= MAX_IN_LARGE_BATCHES) {
      var unused = large.removeFirst().awaitBatch(services.ticker().blockFor(50));
    }
  }

  void settleNow() throws SQLException {
    settler.settleAll();
  }

  /** Notes that the records of the last call of {@link #next} have been queued for sending. */
  void sent(List<SourceRecord> records, Receipt receipt) {
    services.progress().unsettled.sent(records, receipt);
    if (records.size() >= LARGE_BATCH) {
      large.add(receipt);
    }
    if (holding != null) {
      holding.sent(receipt);
    }
  }

  /** Returns the position that may be confirmed to the slot, at most the stored offset. */
  Position confirmable(Position stored, String session) throws SQLException {
    return settler.confirmable(stored, session);
  }

  Observation.Parking parkingOf(SourceRecord record) {
    return holding == null ? Observation.Parking.FINAL : holding.parkingOf(record);
  }

  /** Parks a record that has caused the task to fail. */
  void park(SourceRecord record, Culprit culprit) {
    try {
      requireNonNull(holding).park(record, culprit);
    } catch (SQLException e) {
      LOG.warn(
          "Cannot park the refused event, so the next task sends it again: SQLSTATE {}",
          e.getSQLState());
    }
  }

  /** Ends the background work. */
  void stop() {
    settling.close();
  }

  /** Settles what Kafka has acknowledged, so that the next task sends few duplicates. */
  void finish() throws SQLException {
    settler.settleAll();
    if (holding != null) {
      holding.deleteAcknowledged();
    }
  }
}
