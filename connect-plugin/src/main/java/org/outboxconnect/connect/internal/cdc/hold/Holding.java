package org.outboxconnect.connect.internal.cdc.hold;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.read.Records;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.connect.internal.delivery.gate.Receipt;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Implements the setting {@code on.violation=park}. If an event cannot be sent, this class stores
 * that event and the later events of its aggregate in {@code outbox_held}. The stored events are
 * called <i>held</i> events. This class returns all other events to its caller for sending. An
 * instance lasts for one {@code Session}, which is one connection to the slot. Only the task's
 * thread may use this class.
 *
 * <p>To <i>release</i> a held event is to send it from the table. Events are released in a
 * <i>pass</i>, in which {@link Release} reads the table page by page. A record is <i>in flight</i>
 * if it has been sent, but Kafka has not yet acknowledged it.
 *
 * <p><b>Durability.</b> Suppose that event A is stored as held, and a later event B of another
 * aggregate is sent. Once B's offset is confirmed, the slot advances past A too. A then exists only
 * in the table, and a failover to a standby that lacks A's row would lose A. This class therefore
 * returns B only after A's row has reached the database's standbys. A restore from a backup can
 * still remove the row. Each offset therefore also contains the sequence number of the last held
 * event, so that a later session can check whether the table has lost events.
 *
 * <p><b>Order.</b> After a crash, the table can have the wrong order for a while. Suppose that
 * events 1 and 2 belong to one aggregate:
 *
 * <ol>
 *   <li>Event 1 is sent. While it is in flight, event 2 turns out to be undeliverable, and is
 *       stored as held.
 *   <li>The task crashes, and a new session begins.
 *   <li>The slot redelivers event 1. Its aggregate has a held event, so event 1 is stored too,
 *       behind event 2. The order is wrong.
 *   <li>The slot redelivers event 2. A redelivered event that is already stored moves to the end of
 *       the table, so the order is correct again.
 * </ol>
 *
 * <p>A release between steps 3 and 4 would send event 2 first. No event is therefore released until
 * the session has <i>caught up</i>. A session has caught up when it has read everything that
 * earlier sessions can have read from the slot. No slot repeats an event up to a {@link Baseline},
 * so those events are then sorted by the positions of their rows.
 */
public final class Holding {

  private static final long MAX_RELEASE_TURN_NANOS = TimeUnit.SECONDS.toNanos(1);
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

  private static final State READY = new Ready();

  private final SlotStore slot;
  private final Parking parking;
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

  /**
   * Whether it is a pass's turn to send a page. The task alternates between polling the slot's
   * stream and sending the pages of a pass. After each poll, the pass may send one page. The pass
   * may then send further pages until its turn has lasted twice as long as the poll, or one second
   * at most. A poll of an idle stream takes long, because it waits for changes. The pass therefore
   * gets more time while the stream is idle.
   */
  private boolean isPageDue;

  private long releaseTurnEndNanos;

  /**
   * Starts holding events for a session. It notes the current end of the WAL, which the session
   * must reach to have caught up. Call it while no process is reading the slot, so that no other
   * session can read beyond that point.
   */
  public Holding(CdcStore store, CdcConfig config, String session, Parking parking, Ticker ticker)
      throws SQLException {
    HeldColumns columns = new HeldColumns(store.catalog(), config);
    this.slot = store.slot();
    this.parking = parking;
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
  public List<SourceRecord> next(Records source, Findings findings)
      throws SQLException, InterruptedException {
    boolean hadCaughtUp = hasCaughtUp;
    List<SourceRecord> records = advance(source, findings);
    if (hasCaughtUp && !hadCaughtUp) {
      tables.sort(source.baselines());
    }
    Map<String, Long> lastHeld = tables.lastSequences();
    if (!lastHeld.isEmpty()) {
      records.forEach(record -> Position.of(record).relyOnHeld(lastHeld));
    }
    return records;
  }

  private List<SourceRecord> advance(Records source, Findings findings)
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
    }
    Optional<Release> pass = tables.passInProgress();
    if (pass.isPresent() && hasCaughtUp && isReleaseTurn()) {
      return release(pass.get(), source.previous());
    }
    List<SourceRecord> retry = pass.isEmpty() && hasCaughtUp ? retry(source.previous()) : List.of();
    return retry.isEmpty() ? read(source, findings) : retry;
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
  public void sent(Receipt receipt) {
    if (state instanceof PageUnsent page) {
      page.release.pageSent();
      state = new Releasing(page.release);
    }
    // Ignore the receipt of an empty batch, which covers no additional record. lastReceipt may
    // belong to a page of held events that is still in flight. It must not be replaced then,
    // because only the page's own receipt shows which records of the page are acknowledged.
    if (!receipt.isEmpty()) {
      lastReceipt = receipt;
    }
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

  private List<SourceRecord> read(Records source, Findings findings)
      throws SQLException, InterruptedException {
    long start = ticker.nanos();
    List<SourceRecord> records = source.next(findings.installationOfOutbox().keySet());
    List<SourceRecord> sendable = sort(records);
    long end = ticker.nanos();
    isPageDue = true;
    releaseTurnEndNanos = end + Math.min(MAX_RELEASE_TURN_NANOS, 2 * (end - start));
    return sendable;
  }

  private List<SourceRecord> sort(List<SourceRecord> records)
      throws SQLException, InterruptedException {
    Sorter.Sorted batch =
        sorter.sort(records, !hasCaughtUp, records.stream().anyMatch(this::mayBeRepeat));
    if (!batch.hasStored()) {
      return handOver(batch);
    }
    AwaitingStandbys waiting = new AwaitingStandbys(slot.flushedLsn(), batch);
    state = waiting;
    return awaitStandbys(waiting);
  }

  private List<SourceRecord> awaitStandbys(AwaitingStandbys waiting)
      throws SQLException, InterruptedException {
    if (slot.standbyBehind(tables.anyInstallation(), waiting.storedLsn).isEmpty()) {
      return handOver(waiting.batch);
    }
    ticker.sleep(5);
    return List.of();
  }

  /**
   * Returns the sendable records of a batch, and moves to the next state. Call it only when the
   * stored events of the batch would survive a failover.
   */
  private List<SourceRecord> handOver(Sorter.Sorted batch) {
    state = READY;
    hasCaughtUp = hasCaughtUp || batch.sendable().stream().anyMatch(this::isNewHeartbeat);
    return batch.sendable();
  }

  /** A session that has caught up through the tables can still get such a change afterwards. */
  private boolean mayBeRepeat(SourceRecord record) {
    return record instanceof CdcEvent event
        && event.source() == CdcEvent.Source.SLOT
        && Position.of(record).lsn() < walEndAtStart;
  }

  private boolean isNewHeartbeat(SourceRecord record) {
    return ChangeEvents.isHeartbeat(record) && Position.of(record).lsn() >= walEndAtStart;
  }

  /**
   * Returns what would happen to an in-flight record's event if the record were parked.
   *
   * <ul>
   *   <li>{@code REPEATED}: the event is parked already, and this record is an automatic retry of
   *       it.
   *   <li>{@code TEMPORARY}: the relay would retry the parked event automatically.
   * </ul>
   */
  public Observation.Parking parkingOf(SourceRecord record) {
    if (state instanceof Releasing releasing && releasing.release.isRetrying(record)) {
      return Observation.Parking.REPEATED;
    }
    return Observation.Parking.TEMPORARY;
  }

  /**
   * Parks a record that has caused the task to fail. The session then ends. If the record came from
   * the slot, the slot delivers it again in the next session.
   */
  public void park(SourceRecord record, Culprit culprit) throws SQLException {
    CdcEvent event = CdcEvent.insertOf(record);
    if (event == null) {
      return;
    }
    parking.report(Triage.idOf(event), event.destination(), culprit.hold());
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
