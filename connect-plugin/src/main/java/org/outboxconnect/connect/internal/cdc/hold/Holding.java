package org.outboxconnect.connect.internal.cdc.hold;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.pending.Reader;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.delivery.gate.Receipt;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Implements the setting {@code on.violation=park}. If an event cannot be sent, this class lists it
 * and the later events of its aggregate in {@code outbox_held}. Their rows stay pending, and they
 * are called <i>held</i> events. All other events go to the caller for sending. An instance lasts
 * for one {@code Session}, and only the task's thread may use it.
 *
 * <p>To <i>release</i> a held event is to send it after all. {@link Release} does that page by
 * page, in turns with the reader.
 */
public final class Holding {

  private static final long WAIT_MILLIS = 100;

  private sealed interface State {}

  private record Ready() implements State {}

  /** A page of held events has been returned, but {@link #sent} has not supplied its receipt. */
  private record PageUnsent(Release release) implements State {}

  /**
   * A page of held events is in flight. Nothing else is read until Kafka has acknowledged those
   * events and they have left the list.
   */
  private record Releasing(Release release, Receipt receipt) implements State {}

  private static final State READY = new Ready();

  private final Reader reader;
  private final Parking parking;
  private final Ticker ticker;
  private final HeldTables tables;
  private final Sorter sorter;

  private State state = READY;
  private long pageStartNanos;

  /** The reader goes on until then while it has records, which gives it half of the time. */
  private long nextPageNanos;

  /** What {@link Reader#catchUps} was when the reader last had no page under way. */
  private long catchUps;

  public Holding(CdcStore store, Reader reader, Parking parking, Ticker ticker) {
    this.reader = reader;
    this.parking = parking;
    this.ticker = ticker;
    this.tables = new HeldTables(store, reader, parking, ticker);
    this.sorter = new Sorter(tables, reader, parking);
    this.nextPageNanos = ticker.nanos();
  }

  /**
   * Returns the next records, which are either released events or the reader's. If there are none,
   * it returns an empty list after a short wait. The caller adds the records to the task's send
   * queue, and calls {@link #sent}.
   */
  public List<SourceRecord> next(Findings findings) throws SQLException, InterruptedException {
    if (state instanceof PageUnsent) {
      throw new IllegalStateException("The last page has no receipt");
    } else if (state instanceof Releasing releasing) {
      if (!releasing.receipt.awaitBatch(ticker.blockFor(WAIT_MILLIS))) {
        return List.of();
      }
      releasing.release.deletePage();
      state = READY;
      nextPageNanos = ticker.nanos() + Math.max(1, ticker.nanos() - pageStartNanos);
    }
    if (!reader.isBetweenPages()) {
      return read(true);
    }
    tables.refresh(findings);
    catchUps = reader.catchUps();
    Optional<Release> pass = tables.passInProgress();
    if (pass.isEmpty()) {
      List<SourceRecord> retry = retry();
      return retry.isEmpty() ? read(true) : retry;
    } else if (ticker.nanos() - nextPageNanos < 0) {
      List<SourceRecord> records = read(false);
      nextPageNanos = records.isEmpty() ? ticker.nanos() : nextPageNanos;
      return records;
    }
    pageStartNanos = ticker.nanos();
    List<SourceRecord> page = pass.get().nextPage();
    state = page.isEmpty() ? READY : new PageUnsent(pass.get());
    nextPageNanos = ticker.nanos() + Math.max(1, ticker.nanos() - pageStartNanos);
    return page;
  }

  private List<SourceRecord> read(boolean mayWait) throws SQLException, InterruptedException {
    return sorter.sort(reader.next(mayWait), catchUps);
  }

  private List<SourceRecord> retry() throws SQLException {
    for (Release release : tables.all()) {
      List<SourceRecord> page = release.nextRetry();
      if (!page.isEmpty()) {
        pageStartNanos = ticker.nanos();
        state = new PageUnsent(release);
        return page;
      }
    }
    return List.of();
  }

  /** Whether the records that {@link #next} has just returned are held events. */
  public boolean hasReleased() {
    return state instanceof PageUnsent;
  }

  /** Takes the receipt for the records that {@link #next} has returned. */
  public void sent(Receipt receipt) {
    if (state instanceof PageUnsent page) {
      page.release.pageSent();
      state = new Releasing(page.release, receipt);
    }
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

  /** Parks a record that has caused the task to fail. The session then ends. */
  public void park(SourceRecord record, Culprit culprit) throws SQLException {
    CdcEvent event = CdcEvent.insertOf(record);
    if (event != null) {
      parking.report(event.rowKey().id(), event.destination(), culprit.hold());
      sorter.park(event, culprit);
    }
  }

  /**
   * Deletes the released events that Kafka has acknowledged. Call it when the session ends, so that
   * the next one sends few duplicates.
   */
  public void deleteAcknowledged() throws SQLException {
    if (state instanceof Releasing releasing) {
      releasing.release.deleteAcknowledged(releasing.receipt);
    }
  }
}
