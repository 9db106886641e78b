package org.outboxconnect.connect.internal.cdc.pending;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;

/**
 * Finds an outbox's waiting rows in the order of their positions, including rows that commit late.
 *
 * <p>Suppose that event A was committed before event B of the same aggregate. A then has the lower
 * position, and every query that sees B also sees A. A cursor that only moves forward could still
 * miss A, because it may have passed A's position while A was uncommitted. This class therefore
 * remembers the open writers, each with a position that its rows must exceed. When such a writer
 * has ended, the cursor returns to that position. While the writer stays open, no range is read
 * twice.
 */
final class PendingScan {

  /** Supplies the first positions of the rows that the relay has already read, up to a limit. */
  interface Known {
    long[] positions(long until);
  }

  /** Reads one page; see {@link PendingStore#page}. */
  interface Pages<R extends PendingStore.Found> {
    PendingStore.Page<R> read(long after, long until, long[] skipped) throws SQLException;
  }

  /** The limit of {@link #beyondGap}. A forgotten position only costs another query. */
  private static final int MAX_BEYOND_GAP = 10_000;

  private record Open(PendingStore.Writer writer, long after) {}

  private final PendingStore store;
  private final OutboxName outbox;
  private final long start;
  private Map<String, Open> open = new HashMap<>();

  /** The known positions that do not directly follow the complete range. */
  private final NavigableSet<Long> beyondGap = new TreeSet<>();

  /** Each row up to this position has been found, is known, or belongs to an open writer. */
  private long cursor;

  /** The outbox's last position when the writers were last listed. */
  private long lastPosition = Long.MIN_VALUE;

  /** The position up to which the last query has found all visible rows. */
  private long reached;

  /** The queries start after this position until the first rewind. Null until it has been read. */
  private @Nullable Long heldUntil;

  private boolean mayHavePassedRows;

  PendingScan(PendingStore store, OutboxName outbox, long start) {
    this.store = store;
    this.outbox = outbox;
    this.start = start;
    this.cursor = start;
    this.reached = start;
  }

  /**
   * Returns the next waiting rows up to a position. Each earlier row that was visible together with
   * them has been returned before, or is known. Repeat the call until {@link #hasReached} is true.
   */
  <R extends PendingStore.Found> List<R> next(long until, Known known, Pages<R> pages)
      throws SQLException {
    heldUntil = heldUntil == null ? store.heldUntil(outbox) : heldUntil;
    listWriters();
    long after = cursor;
    PendingStore.Page<R> page =
        after >= until
            ? new PendingStore.Page<>(List.of(), until)
            : unknownRows(Math.max(after, heldUntil), until, known, pages);
    if (mayHaveCommittedBelow(after)) {
      // The page can have a later event of an aggregate that such a writer has written too.
      reached = cursor;
      return List.of();
    }
    reached = page.until();
    // A row above the last position can belong to a writer that has begun since the listing.
    cursor = Math.max(after, Math.min(page.until(), lastPosition));
    return page.rows();
  }

  /** Returns a page of the waiting rows that the relay has not read. */
  static <R extends PendingStore.Found> PendingStore.Page<R> unknownRows(
      long after, long until, Known known, Pages<R> pages) throws SQLException {
    // A row is settled before the task forgets it, so the task's own list has to be read first.
    long[] read = known.positions(until);
    long[] skipped = LongStream.of(read).filter(position -> position > after).toArray();
    PendingStore.Page<R> page = pages.read(after, until, skipped);
    if (page.rows().stream().noneMatch(PendingStore.Found::hasMoved)) {
      return page;
    }
    Arrays.sort(read);
    return new PendingStore.Page<>(
        page.rows().stream()
            .filter(row -> Arrays.binarySearch(read, row.key().position()) < 0)
            .toList(),
        page.until());
  }

  private void listWriters() throws SQLException {
    PendingStore.Writers now = store.writers(outbox);
    if (now.lastPosition() < lastPosition) {
      rewind(); // The sequence was reset.
      lastPosition = Long.MIN_VALUE;
    }
    long afterOfNew = Math.max(cursor, lastPosition);
    Map<String, Open> ended = new HashMap<>(open);
    now.open().forEach(writer -> ended.remove(writer.name()));
    long afterOfEnded =
        ended.values().stream().mapToLong(Open::after).reduce(afterOfNew, Math::min);
    Map<String, Open> listed = new HashMap<>();
    for (PendingStore.Writer writer : now.open()) {
      Open known = open.get(writer.name());
      // A transaction that has just been prepared looks like a new one.
      long after = known != null ? known.after : writer.isPrepared() ? afterOfEnded : afterOfNew;
      listed.put(writer.name(), new Open(writer, after));
    }
    cursor = Math.min(cursor, afterOfEnded);
    open = listed;
    lastPosition = now.lastPosition();
    mayHavePassedRows |= now.isSequenceCached();
  }

  /**
   * Whether a writer of rows up to this position has ended since the listing. If so, the cursor
   * returns to that writer's position. A transaction becomes visible just before it releases its
   * locks, so only a snapshot can tell.
   */
  private boolean mayHaveCommittedBelow(long position) throws SQLException {
    if (!hasWriterBelow(position)) {
      return false;
    }
    PendingStore.Snapshot snapshot = store.snapshot();
    // A writer without an ID has committed nothing if it is still listed without one.
    List<PendingStore.Writer> unchanged =
        open.values().stream().anyMatch(each -> each.writer.transactionId() == 0)
            ? store.writers(outbox).open()
            : List.of();
    for (Open each : List.copyOf(open.values())) {
      long id = each.writer.transactionId();
      if (id == 0 && !unchanged.contains(each.writer)) {
        cursor = Math.min(cursor, each.after);
      } else if (id != 0 && each.after < position && snapshot.hasEnded(id)) {
        cursor = Math.min(cursor, each.after);
        // The next query sees its rows, however long it is still listed.
        open.put(each.writer.name(), new Open(each.writer, Long.MAX_VALUE));
      }
    }
    return cursor < position;
  }

  /** Whether an open writer can still commit a row up to this position. */
  private boolean hasWriterBelow(long position) {
    return open.values().stream().anyMatch(each -> each.after < position);
  }

  /** Whether the last call of {@link #next} has found all visible rows up to this position. */
  boolean hasReached(long position) {
    return reached >= position;
  }

  /**
   * The last position that the table's sequence had handed out at the last call of {@link #next}.
   */
  long lastPosition() {
    return lastPosition;
  }

  /** Whether each row up to this position has been found, and no further one can appear. */
  boolean isComplete(long position) {
    return completeUntil() >= position;
  }

  /** The highest position for which {@link #isComplete} is true. */
  long completeUntil() {
    return open.values().stream().mapToLong(Open::after).reduce(cursor, Math::min);
  }

  /**
   * Notes positions whose rows are known, in any order of calls. A range in which every position is
   * known is complete without a query, because no open writer can have a row in it.
   */
  void pass(long[] sortedPositions) {
    long complete = completeUntil();
    for (long position : sortedPositions) {
      if (position - 1 == cursor) {
        cursor = position;
      }
      if (position - 1 == complete) {
        complete = position;
      } else if (position > complete
          && beyondGap.add(position)
          && beyondGap.size() > MAX_BEYOND_GAP) {
        beyondGap.pollFirst();
      }
    }
    while (!beyondGap.isEmpty() && beyondGap.first() - 1 <= complete) {
      complete = Math.max(complete, beyondGap.first());
      beyondGap.pollFirst();
    }
    skipTo(complete);
  }

  private void skipTo(long position) {
    cursor = Math.max(cursor, position);
    open.replaceAll((name, each) -> new Open(each.writer, Math.max(each.after, position)));
  }

  /** Whether a row can have appeared behind the cursor, because the sequence caches its values. */
  boolean mayHavePassedRows() {
    return mayHavePassedRows;
  }

  void rewind() {
    mayHavePassedRows = false;
    heldUntil = Long.MIN_VALUE;
    cursor = start;
    beyondGap.clear();
  }
}
