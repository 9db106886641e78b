package org.outboxconnect.connect.internal.cdc.read;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.connect.internal.cdc.store.SpillStore;
import org.outboxconnect.connect.internal.delivery.Receipt;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * A stream that returns the spilled changes first, and then the changes in the slot. The spilled
 * changes are those that {@code outboxctl spill} has moved out of the slot into a table. Because
 * all changes come from one stream, the spilled changes are filtered, merged with fallback rows and
 * parked like all other changes.
 *
 * <p>The stream works in three steps:
 *
 * <ol>
 *   <li>It waits for the first changes from the slot, and keeps them for step 3. Their arrival
 *       proves that the relay is using the slot. Only one process can use a slot at a time, so
 *       {@code outboxctl spill} cannot add any more changes to the table.
 *   <li>It returns the spilled changes in pages. It deletes a page from the table when the page's
 *       {@link Receipt} shows that Kafka has acknowledged it.
 *   <li>Once the last spilled change has been deleted, it returns the slot's changes.
 * </ol>
 *
 * <p>Step 3 waits for the deletion in order to preserve the order of events. Suppose that A is a
 * spilled change, and that B is a later change from the slot. Without the wait, the task could send
 * both, and then reconnect before it has deleted A. The task could then read A from the table and
 * send it again, without repeating B. Kafka would then have A, B, A, so the older change would come
 * last.
 */
public final class SpilledStream implements ChangeStream {

  private static final long WAIT_MILLIS = 100;

  private enum State {
    /**
     * The slot has not yielded a change yet, so {@code outboxctl spill} could still add changes to
     * the table.
     */
    AWAITING_SLOT,
    /**
     * The next poll reads a page, or, if no page is left, waits until Kafka has acknowledged the
     * pages that were sent.
     */
    READING_PAGES,
    /** The last poll has returned a page, whose changes have no receipt yet. */
    PAGE_UNSENT,
    /** No spilled change is left, so each poll returns changes from the slot. */
    DRAINED
  }

  private record SentPage(long lastSequence, Receipt receipt) {}

  private final ChangeStream slot;
  private final SpillTable table;
  private final ChangeDecoder decoder;
  private final Ticker ticker;
  private final LongAdder deletedEvents;
  private final Map<Integer, byte[]> relations = new HashMap<>();
  private final Deque<SentPage> inFlight = new ArrayDeque<>();
  private State state = State.AWAITING_SLOT;
  private List<SourceRecord> firstOfSlot = List.of();
  private long cursor = Long.MIN_VALUE;
  private boolean isInherited;

  public SpilledStream(
      ChangeStream slot,
      SpillTable table,
      ChangeDecoder decoder,
      Ticker ticker,
      LongAdder deletedEvents) {
    this.slot = slot;
    this.table = table;
    this.decoder = decoder;
    this.ticker = ticker;
    this.deletedEvents = deletedEvents;
  }

  @Override
  public List<SourceRecord> poll() throws SQLException, InterruptedException {
    return switch (state) {
      case AWAITING_SLOT -> awaitSlot();
      case READING_PAGES -> nextPage();
      case PAGE_UNSENT -> throw new IllegalStateException("The last page has no receipt");
      case DRAINED -> slot.poll();
    };
  }

  private List<SourceRecord> awaitSlot() throws SQLException, InterruptedException {
    firstOfSlot = slot.poll();
    if (firstOfSlot.isEmpty()) {
      return List.of();
    }
    state = State.READING_PAGES;
    return nextPage();
  }

  private List<SourceRecord> nextPage() throws SQLException, InterruptedException {
    deleteAcknowledged();
    List<SpillStore.Row> page = table.page(cursor);
    isInherited = !page.isEmpty() && table.isInherited(page.get(0));
    if (isInherited) {
      page = page.stream().filter(table::isInherited).toList();
    }
    if (!page.isEmpty()) {
      state = State.PAGE_UNSENT;
      cursor = page.get(page.size() - 1).sequence();
      return decode(page);
    } else if (!inFlight.isEmpty()) {
      inFlight.getLast().receipt.await(ticker.blockFor(WAIT_MILLIS));
      return List.of();
    }
    state = State.DRAINED;
    List<SourceRecord> changes = firstOfSlot;
    firstOfSlot = List.of();
    return changes;
  }

  /** Records the receipt of the last page. Only a page with a receipt can be deleted. */
  @Override
  public void sent(Receipt receipt) {
    if (state == State.PAGE_UNSENT) {
      inFlight.add(new SentPage(cursor, receipt));
      state = State.READING_PAGES;
    }
  }

  private List<SourceRecord> decode(List<SpillStore.Row> page) throws SQLException {
    List<SourceRecord> changes = new ArrayList<>(page.size());
    for (SpillStore.Row row : page) {
      byte[] relation = row.relation();
      byte[] change = row.change();
      if (change == null) {
        continue;
      } else if (relation != null
          && !Arrays.equals(
              relation, relations.put(ByteBuffer.wrap(relation).getInt(1), relation))) {
        decoder.decode(ByteBuffer.wrap(relation), 0);
      }
      decoder.begin(row.transaction());
      SourceRecord decoded = decoder.decode(ByteBuffer.wrap(change), row.lsn());
      if (decoded != null) {
        changes.add(decoded);
      }
    }
    return changes;
  }

  /**
   * Deletes the pages that Kafka has acknowledged. Also call it when the connection to the slot
   * ends, so that the next connection to the slot sends few duplicates.
   */
  public void deleteAcknowledged() throws SQLException {
    SentPage acknowledged = null;
    while (!inFlight.isEmpty() && inFlight.getFirst().receipt.isAcknowledged()) {
      acknowledged = inFlight.removeFirst();
    }
    if (acknowledged != null) {
      deletedEvents.add(table.delete(acknowledged.lastSequence));
    }
  }

  @Override
  public boolean isInherited() {
    return isInherited;
  }

  @Override
  public void verify(Moment moment) throws SQLException {
    slot.verify(moment);
  }

  @Override
  public void confirm(Position position) throws SQLException, InterruptedException {
    slot.confirm(position);
  }

  @Override
  public void close() {
    slot.close();
  }
}
