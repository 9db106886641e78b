package org.outboxconnect.connect.internal.cdc;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RunOffset;
import org.outboxconnect.connect.internal.cdc.hold.Culprit;
import org.outboxconnect.connect.internal.cdc.hold.Holding;
import org.outboxconnect.connect.internal.cdc.hold.Parking;
import org.outboxconnect.connect.internal.cdc.pending.Reader;
import org.outboxconnect.connect.internal.cdc.pending.Run;
import org.outboxconnect.connect.internal.cdc.pending.Settler;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.delivery.gate.Receipt;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes one session's records through the stage that holds events, gives them their offsets, and
 * settles their rows once Kafka has acknowledged them.
 */
final class Dispatcher {

  private static final Logger LOG = LoggerFactory.getLogger(Dispatcher.class);

  private static final int LARGE_BATCH = 1_000;
  private static final int MAX_IN_LARGE_BATCHES = 8_000;

  /** Records whose numbers the standbys have yet to receive. */
  private record Recorded(List<SourceRecord> records, long lsn) {}

  private final Deque<Receipt> large = new ArrayDeque<>();
  private final TaskServices services;
  private final CdcStore store;
  private final Reader reader;
  private final Settler settler;
  private final BackgroundJob settling;
  private final @Nullable Holding holding;
  private @Nullable Recorded recorded;

  Dispatcher(TaskServices services, CdcStore store, Reader reader) {
    Parking parking = services.parking();
    this.services = services;
    this.store = store;
    this.reader = reader;
    this.holding = parking == null ? null : new Holding(store, reader, parking, services.ticker());
    this.settler =
        new Settler(
            store.settling(),
            services.progress().unsettled,
            services.config().heartbeatInterval(),
            services.ticker());
    this.settling = new BackgroundJob(services.thread("settle"));
  }

  /** Returns the next records to send, or none after a short wait. */
  List<SourceRecord> next(Findings findings) throws SQLException, InterruptedException {
    settling.throwIfFailed();
    if (settler.isDue()) {
      settling.request(settler::run);
    }
    if (recorded != null) {
      return awaitStandbys(recorded);
    } else if (settler.isBehind()) {
      services.ticker().sleep(5);
      return List.of();
    }
    awaitRoom();
    List<SourceRecord> records = holding == null ? reader.next(true) : holding.next(findings);
    if (records.isEmpty()) {
      return records;
    }
    Run run = services.progress().run;
    if (ChangeEvents.isHeartbeat(records.get(records.size() - 1))) {
      run.completed(
          Position.after(
              reader.round().start().lsn(), reader.round().start().micros(), services.config()));
    }
    if (!services.usesTransactions()) {
      run.numberHeartbeats(records, store);
      return records;
    }
    boolean areHeld = holding != null && holding.hasReleased();
    return awaitStandbys(new Recorded(records, run.numberEach(records, areHeld, store.runs())));
  }

  private List<SourceRecord> awaitStandbys(Recorded waiting)
      throws SQLException, InterruptedException {
    if (store.pendingRows().isReplicated(waiting.lsn)) {
      recorded = null;
      return waiting.records;
    }
    recorded = waiting;
    services.ticker().sleep(5);
    return List.of();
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

  /** Notes that the records of the last call of {@link #next}, which had some, are queued. */
  void sent(List<SourceRecord> records, Receipt receipt) {
    services.progress().run.sent();
    services.progress().unsettled.sent(records, receipt);
    if (records.size() >= LARGE_BATCH) {
      large.add(receipt);
    }
    if (holding != null) {
      holding.sent(receipt);
    }
  }

  /**
   * Forgets the recorded rows up to a number that Kafka has acknowledged, once they are settled.
   */
  void forget(RunOffset.Numbered acknowledged) throws SQLException {
    if (settler.settleAll()) {
      store.runs().forget(acknowledged);
    }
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
    var unused = settler.settleAll();
    if (holding != null) {
      holding.deleteAcknowledged();
    }
  }
}
