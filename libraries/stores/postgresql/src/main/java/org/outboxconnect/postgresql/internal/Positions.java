package org.outboxconnect.postgresql.internal;

import static java.util.Objects.requireNonNull;

import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Tracks the <i>open</i> positions of an outbox, at which a row may be unread or may still appear.
 * Positions are drawn before transactions commit, so row 10 can become visible after row 11, and
 * position 10 is a <i>gap</i> until then. Each query covers all open positions in their order. A
 * query that sees an event also sees those that were committed before it, so none is overtaken.
 *
 * <p>A position closes when a query has seen its row, or when the <i>horizon</i> has passed it. A
 * writer locks the table before it draws a position, and keeps that lock until its commit is
 * visible. So once the writers that were listed after a position was drawn have ended, no row can
 * appear up to that position. Other transactions do not hold the horizon back.
 */
public final class Positions {

  /**
   * Lists the writers of the outboxes whose OIDs are given. It must follow the sequence's query.
   */
  public static final String WRITERS =
      """
      SELECT relation, CASE WHEN pid IS NULL THEN 'prepared' ELSE virtualtransaction END FROM pg_catalog.pg_locks
      WHERE locktype = 'relation' AND relation = ANY (?::bigint[]::oid[]) AND mode = 'RowExclusiveLock' AND granted
        AND database = (SELECT oid FROM pg_catalog.pg_database WHERE datname = current_database())
        AND pid IS DISTINCT FROM pg_backend_pid()
      """;

  /** The name of every writer that is prepared for two-phase commit. */
  public static final String PREPARED = "prepared";

  private static final int MAX_RANGES = 1_000;

  /**
   * What one query has to cover: the ascending ranges after {@code after[i]} up to {@code
   * until[i]}, and the horizon before that query.
   */
  @SuppressWarnings("ArrayRecordComponent") // The arrays are the parameters of a statement.
  public record Scan(long[] after, long[] until, long horizon) {

    /** Returns a scan of all positions after the given one, which closes none of them. */
    public static Scan after(long position) {
      return new Scan(new long[] {position}, new long[] {Long.MAX_VALUE}, Long.MIN_VALUE);
    }
  }

  /** Maps the position before each open range to the range's last position. */
  private final NavigableMap<Long, Long> open =
      new TreeMap<>(Map.of(Long.MIN_VALUE, Long.MAX_VALUE));

  private long horizon = Long.MIN_VALUE;

  /** The position that becomes the horizon when the listed writers have ended. */
  private long candidate = Long.MIN_VALUE;

  private Set<String> writers = Set.of();

  /** Advances the horizon. The writers must have been listed after the last position was read. */
  public void noteWriters(long lastDrawn, Set<String> current) {
    if (current.isEmpty()) {
      horizon = lastDrawn;
    } else if (!current.contains(PREPARED) && Collections.disjoint(writers, current)) {
      // A transaction gets another name when it is prepared, and would seem to have ended.
      horizon = candidate;
    } else {
      return;
    }
    candidate = lastDrawn;
    writers = current;
  }

  public long horizon() {
    return horizon;
  }

  /** The position up to which none is open. */
  public long closedUntil() {
    return open.isEmpty() ? Long.MAX_VALUE : open.firstKey();
  }

  public boolean isOpen(long position) {
    Map.Entry<Long, Long> range = open.lowerEntry(position);
    return range != null && position <= range.getValue();
  }

  /** Returns what the next query has to cover. */
  public Scan scan() {
    return new Scan(
        open.keySet().stream().mapToLong(Long::longValue).toArray(),
        open.values().stream().mapToLong(Long::longValue).toArray(),
        horizon);
  }

  /**
   * Closes what a query has settled.
   *
   * @param seen the ascending positions of the rows that the caller need not read again
   * @param until the position up to which the query has returned every visible row
   */
  public void finish(Scan scan, long[] seen, long until) {
    long complete = Math.min(scan.horizon, until);
    for (int i = 0; i < scan.after.length; i++) {
      close(scan.after[i], Math.min(scan.until[i], complete));
    }
    int first = 0;
    for (int i = 0; i < seen.length; i++) {
      if (i + 1 == seen.length || seen[i + 1] - 1 > seen[i]) {
        close(seen[first] - 1, seen[i]);
        first = i + 1;
      }
    }
  }

  /** Merges the oldest gaps while there are too many, which opens the positions between them. */
  public void limitGaps() {
    while (open.size() > MAX_RANGES) {
      reopen(open.firstKey(), requireNonNull(open.higherKey(open.firstKey())));
    }
  }

  /** Opens the positions after one position, up to another. */
  public void reopen(long after, long until) {
    close(after, until);
    Map.Entry<Long, Long> previous = open.lowerEntry(after);
    Long endOfNext = open.remove(until);
    open.put(
        previous != null && previous.getValue() == after ? previous.getKey() : after,
        endOfNext == null ? until : endOfNext);
  }

  private void close(long after, long until) {
    Map.Entry<Long, Long> range = after < until ? open.lowerEntry(until) : null;
    while (range != null && range.getValue() > after) {
      open.remove(range.getKey());
      if (range.getValue() > until) {
        open.put(until, range.getValue());
      }
      if (range.getKey() < after) {
        open.put(range.getKey(), after);
      }
      range = open.lowerEntry(until);
    }
  }
}
