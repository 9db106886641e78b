package org.outboxconnect.connect.internal.cdc;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.delivery.SendGate;

/**
 * A stream that begins with the spilled changes, so that they are filtered, merged with fallback
 * rows and parked like all others.
 *
 * <p>It reads them only when the slot has yielded a change, which proves that no spill can add any
 * before that one. The slot's changes wait until the last spilled one is deleted, so a later
 * session never repeats a change without those that follow it.
 */
final class SpilledStream implements ChangeStream {

  private static final long WAIT_MILLIS = 100;

  /**
   * @param records how many the gate had when it had all that resulted from the page
   */
  private record Page(long lastPlace, long records) {}

  private final ChangeStream slot;
  private final SpillTable table;
  private final PgOutput decoder;
  private final SendGate gate;
  private final Progress progress;
  private final Map<Integer, byte[]> relations = new HashMap<>();
  private final Deque<Page> inFlight = new ArrayDeque<>();
  private List<SourceRecord> firstOfSlot = List.of();
  private long cursor = Long.MIN_VALUE;
  private boolean isPageOpen;
  private boolean isInherited;
  private boolean isDrained;

  SpilledStream(
      ChangeStream slot, SpillTable table, PgOutput decoder, SendGate gate, Progress progress) {
    this.slot = slot;
    this.table = table;
    this.decoder = decoder;
    this.gate = gate;
    this.progress = progress;
  }

  /** The caller has held each change of the previous poll, or added its record to the gate. */
  @Override
  public List<SourceRecord> poll() throws SQLException, InterruptedException {
    if (isDrained) {
      return slot.poll();
    } else if (firstOfSlot.isEmpty()) {
      firstOfSlot = slot.poll();
      return firstOfSlot.isEmpty() ? List.of() : poll();
    } else if (isPageOpen) {
      inFlight.add(new Page(cursor, gate.added()));
    }
    deleteAcknowledged();
    List<SpillTable.Row> page = table.page(cursor);
    isInherited = !page.isEmpty() && table.isInherited(page.get(0));
    page = isInherited ? page.stream().filter(table::isInherited).toList() : page;
    isPageOpen = !page.isEmpty();
    if (isPageOpen) {
      cursor = page.get(page.size() - 1).place();
      return decode(page);
    } else if (!inFlight.isEmpty()) {
      gate.awaitIdle(WAIT_MILLIS);
      return List.of();
    }
    isDrained = true;
    List<SourceRecord> changes = firstOfSlot;
    firstOfSlot = List.of();
    return changes;
  }

  private List<SourceRecord> decode(List<SpillTable.Row> page) throws SQLException {
    List<SourceRecord> changes = new ArrayList<>(page.size());
    for (SpillTable.Row row : page) {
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

  /** Also call it when the session ends, so that the next one repeats little. */
  void deleteAcknowledged() throws SQLException {
    Page acknowledged = null;
    while (!inFlight.isEmpty() && inFlight.getFirst().records <= gate.settled()) {
      acknowledged = inFlight.removeFirst();
    }
    if (acknowledged != null) {
      progress.unspilled.add(table.delete(acknowledged.lastPlace));
    }
  }

  @Override
  public boolean isInherited() {
    return isInherited;
  }

  @Override
  public void verify(Slot.Moment moment) throws SQLException {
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
