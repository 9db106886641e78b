package org.outboxconnect.connect.internal.cdc.hold;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.read.Merge;
import org.outboxconnect.connect.internal.cdc.read.SentFlags;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.connect.internal.delivery.Receipt;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the setting {@code on.violation=park}. If an event cannot be sent, this class stores
 * that event and the later events of its aggregate in {@code outbox_held}. It returns all other
 * events for sending. An instance lasts for one {@code Session}, which is one connection to the
 * slot. Stored events are sent later in a <i>pass</i>, in which {@link Release} reads the table
 * page by page. Only the task's thread may use this class.
 *
 * <p><b>Durability.</b> Once a record's offset is confirmed, the slot advances past all earlier
 * events, including the held ones, which then exist only in the table. So no record is returned
 * until the events that were stored before it have reached the database's standbys, where they
 * survive a failover. A restore from a backup can still remove those rows. To make that detectable,
 * each offset also says how many events had been held.
 *
 * <p><b>Order.</b> Event 1 of an aggregate can be in flight, that is, sent but not yet
 * acknowledged, when event 2 is stored. After a crash, the slot redelivers both events. Event 1 is
 * then stored behind event 2, because its aggregate is held, and event 2 moves to the end of the
 * table when it is redelivered. Between these steps the table has the wrong order, so no held event
 * is released (sent from the table) until the session has <i>caught up</i>, that is, has read
 * everything that earlier sessions can have read.
 */
public final class Holding {

  private static final Logger LOG = LoggerFactory.getLogger(Holding.class);
  private static final long MAX_RELEASE_TURN_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long SLOW_STANDBY_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long WAIT_MILLIS = 100;

  private sealed interface State {}

  /**
   * No record is pending, so the next records can be read from the slot's stream or from the table
   * of held events.
   */
  private record Ready() implements State {}

  /**
   * A page of held events has been returned, but {@link #sent} has not yet supplied its {@link
   * Receipt}, which shows when Kafka has acknowledged the page.
   */
  private record PageUnsent(Release release) implements State {}

  /**
   * A page of held events is in flight. Nothing else is read until Kafka has acknowledged those
   * events and their rows are deleted.
   */
  private record Releasing(Release release) implements State {}

  /**
   * Some events of a batch have been stored as held events. The other records of that batch wait
   * until the standbys have received the WAL up to {@code storedLsn}, which contains the stored
   * rows.
   */
  private record AwaitingStandbys(long storedLsn, Sorter.Sorted batch) implements State {}

  /**
   * The rest of a batch waits until Kafka has acknowledged every earlier record. Only then can the
   * {@link Sorter} divide that rest into sendable and held events.
   */
  private record AwaitingAcknowledgments(List<SourceRecord> unsorted) implements State {}

  private static final State READY = new Ready();

  private final SlotStore slot;
  private final String slotName;
  private final Parking parking;
  private final SentFlags flags;
  private final Ticker ticker;
  private final HeldTables tables;
  private final Sorter sorter;
  private final long walEndAtStart;
  private State state = READY;

  /**
   * The receipt that covers every record that the task has sent. It initially covers nothing,
   * because a session begins only when no event is in flight.
   */
  private Receipt lastReceipt = Receipt.NOTHING;

  private boolean hasCaughtUp;
  private long standbyWarningNanos;

  /**
   * Whether it is a pass's turn to send a page. A pass and the slot's stream take turns. After each
   * poll of the stream, the pass may send one page. It may send further pages for twice as long as
   * that poll took, up to one second, so the pass gets more time while the stream is idle and its
   * polls wait for changes.
   */
  private boolean isPageDue;

  private long releaseTurnEndNanos;

  /**
   * Starts holding events for a session. It notes the current end of the WAL, which the session
   * must reach to have caught up. Call it while no process is reading the slot, so that no other
   * session can read beyond that point.
   */
  public Holding(
      CdcStore store,
      CdcConfig config,
      String session,
      Parking parking,
      SentFlags flags,
      Ticker ticker)
      throws SQLException {
    HeldColumns columns = new HeldColumns(store.catalog(), config);
    this.slot = store.slot();
    this.slotName = config.slot();
    this.parking = parking;
    this.flags = flags;
    this.ticker = ticker;
    this.tables = new HeldTables(store, session, columns, parking, ticker);
    this.sorter = new Sorter(tables, columns, parking);
    this.walEndAtStart = slot.endOfWal();
  }

  /**
   * Returns the next records, which are either released events or events from the stream. If there
   * are none, it returns an empty list after a short wait. The caller adds the records to the
   * task's send queue, and calls {@link #sent}.
   */
  public List<SourceRecord> next(Merge merge, Findings findings)
      throws SQLException, InterruptedException {
    List<SourceRecord> records = advance(merge, findings);
    Map<String, Long> lastHeld = tables.lastSequences();
    if (!lastHeld.isEmpty()) {
      records.forEach(record -> Position.of(record).relyOnHeld(lastHeld));
    }
    return records;
  }

  private List<SourceRecord> advance(Merge merge, Findings findings)
      throws SQLException, InterruptedException {
    if (state instanceof PageUnsent) {
      throw new IllegalStateException("The last page has no receipt");
    } else if (state instanceof Releasing releasing) {
      if (!lastReceipt.awaitBatch(ticker.blockFor(WAIT_MILLIS))) {
        return List.of();
      }
      releasing.release.deletePage();
      state = READY;
    }
    tables.refresh(findings);
    if (state instanceof AwaitingStandbys waiting) {
      return awaitStandbys(waiting);
    } else if (state instanceof AwaitingAcknowledgments waiting) {
      return awaitAcknowledgments() ? sort(waiting.unsorted) : List.of();
    }
    Optional<Release> pass = tables.passInProgress();
    if (pass.isPresent() && hasCaughtUp && isReleaseTurn()) {
      return release(pass.get(), merge.previous());
    }
    List<SourceRecord> retry = pass.isEmpty() && hasCaughtUp ? retry(merge.previous()) : List.of();
    return retry.isEmpty() ? read(merge, findings) : retry;
  }

  private List<SourceRecord> retry(Position offset) throws SQLException {
    for (Release release : tables.all()) {
      List<SourceRecord> page = release.nextRetry(offset);
      if (!page.isEmpty()) {
        state = new PageUnsent(release);
        return page;
      }
    }
    return List.of();
  }

  /** Takes the receipt for the records that {@link #next} has returned. */
  public void sent(Receipt receipt, Merge merge) {
    if (state instanceof PageUnsent page) {
      state = new Releasing(page.release);
    }
    // Keep the previous receipt if this batch is empty. The new receipt would cover no further
    // record, and could not show which records of the page in flight are acknowledged.
    if (!receipt.isEmpty()) {
      lastReceipt = receipt;
    }
    boolean hasPendingRecords =
        state instanceof AwaitingStandbys || state instanceof AwaitingAcknowledgments;
    if (!hasPendingRecords) {
      merge.sent(receipt);
    }
  }

  private boolean awaitAcknowledgments() throws InterruptedException {
    return lastReceipt.await(ticker.blockFor(WAIT_MILLIS));
  }

  private boolean isReleaseTurn() {
    return isPageDue || ticker.nanos() - releaseTurnEndNanos < 0;
  }

  private List<SourceRecord> release(Release pass, Position offset) throws SQLException {
    isPageDue = false;
    List<SourceRecord> page = pass.nextPage(offset);
    state = page.isEmpty() ? READY : new PageUnsent(pass);
    return page;
  }

  private List<SourceRecord> read(Merge merge, Findings findings)
      throws SQLException, InterruptedException {
    long start = ticker.nanos();
    List<SourceRecord> records = merge.next(findings.installationOfOutbox().keySet());
    records.forEach(parking.triage::note);
    List<SourceRecord> sendable = sort(records);
    long end = ticker.nanos();
    isPageDue = true;
    releaseTurnEndNanos = end + Math.min(MAX_RELEASE_TURN_NANOS, 2 * (end - start));
    return sendable;
  }

  private List<SourceRecord> sort(List<SourceRecord> records)
      throws SQLException, InterruptedException {
    Sorter.Sorted batch = sorter.sort(records, lastReceipt.isAcknowledged(), !hasCaughtUp);
    if (!batch.hasStored()) {
      return handOver(batch);
    }
    AwaitingStandbys waiting = new AwaitingStandbys(slot.flushedLsn(), batch);
    state = waiting;
    standbyWarningNanos = ticker.nanos() + SLOW_STANDBY_NANOS;
    return awaitStandbys(waiting);
  }

  private List<SourceRecord> awaitStandbys(AwaitingStandbys waiting)
      throws SQLException, InterruptedException {
    Optional<String> behind = slot.standbyBehind(tables.anyInstallation(), waiting.storedLsn);
    if (behind.isEmpty()) {
      return handOver(waiting.batch);
    } else if (ticker.nanos() - standbyWarningNanos >= 0) {
      standbyWarningNanos = ticker.nanos() + 6 * SLOW_STANDBY_NANOS;
      LOG.warn(
          "All events of slot [{}] wait until the standby of slot [{}] has received the held ones, which a failover would otherwise lose. [Hint: check that standby]",
          slotName,
          behind.get());
    }
    ticker.sleep(5);
    return List.of();
  }

  /**
   * Returns the sendable records of a batch, and moves to the next state. Call it only when the
   * stored events of the batch would survive a failover.
   */
  private List<SourceRecord> handOver(Sorter.Sorted batch) {
    state = batch.unsorted().isEmpty() ? READY : new AwaitingAcknowledgments(batch.unsorted());
    batch.storedFlags().forEach(flags::addHeld);
    hasCaughtUp = hasCaughtUp || batch.sendable().stream().anyMatch(this::isNewHeartbeat);
    return batch.sendable();
  }

  private boolean isNewHeartbeat(SourceRecord record) {
    return ChangeEvents.isHeartbeat(record) && Position.of(record).lsn() >= walEndAtStart;
  }

  /**
   * Returns whether the given record, which is in flight, would be retried automatically if it were
   * parked. The result is {@code REPEATED} if the record is already the automatic retry of a parked
   * event, {@code TEMPORARY} if it would be retried automatically, and {@code FINAL} if it would
   * not.
   */
  public Observation.Parking parkingOf(SourceRecord record) {
    if (state instanceof Releasing releasing && releasing.release.isRetrying(record)) {
      return Observation.Parking.REPEATED;
    }
    return tables.all().stream().allMatch(release -> release.table.store.canRetry())
        ? Observation.Parking.TEMPORARY
        : Observation.Parking.FINAL;
  }

  /**
   * Parks a record that has caused the task to fail. The session then ends. If the record came from
   * the slot, the slot delivers it again in the next session.
   */
  public void park(SourceRecord record, Culprit culprit) throws SQLException {
    Triage.Event event = parking.triage.eventOf(record);
    if (event == null) {
      return;
    }
    parking.report(event.id(), parking.triage.topicOf(event), culprit.hold());
    boolean wasReleased =
        state instanceof Releasing releasing && releasing.release.park(record, culprit);
    if (!wasReleased) {
      sorter.park(event, culprit);
    }
  }

  /**
   * Deletes the released events that Kafka has acknowledged. Call it when the session ends, so that
   * the next one sends few duplicates.
   */
  public void deleteAcknowledged() throws SQLException {
    if (state instanceof Releasing releasing) {
      releasing.release.deleteAcknowledged(lastReceipt);
    }
  }
}
