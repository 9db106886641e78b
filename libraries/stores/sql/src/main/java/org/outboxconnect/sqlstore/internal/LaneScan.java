package org.outboxconnect.sqlstore.internal;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSession.Query;
import org.outboxconnect.sql.internal.Lanes;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/**
 * Chooses the next events in an outbox that has {@link Lanes}. A lane is a value of the indexed
 * column {@code lane}. A bucket is a group of aggregates whose events one relay publishes. Each
 * bucket has two lanes: one for its <i>held</i> events, which have to wait, and one for its other
 * unpublished events.
 *
 * <p>A row's <i>position</i> is the number that the database assigns to it on insert. The
 * <i>cursor</i> is the position up to which earlier scans have read. A <i>window</i> is a range of
 * positions just above the cursor.
 *
 * <p>A scan reads events with two statements. The first statement reads the unpublished events in a
 * window, including the held events. The second statement reads the unpublished events at or below
 * the cursor, except the held events. It finds events whose transactions committed after the cursor
 * had passed their positions, and events that an operator has asked to publish again.
 *
 * <p>The window is read first in order to keep the order within an aggregate. Suppose that event A
 * lies below the cursor, and that a later event B of the same aggregate lies in the window. Writers
 * lock the aggregate, so A commits before B. If the first statement sees B, the second statement
 * therefore sees A. With the statements in the opposite order, both events could commit between
 * them, and the scan would find only B.
 */
final class LaneScan implements Scan {

  /** The largest factor by which one read widens or narrows the window. */
  private static final int MAX_STEP = 8;

  /**
   * Sorts the rows in the order of the index on lane and position. With this order, a row limit can
   * cut off only the later events of a lane. If the result contains an event, it also contains the
   * earlier events of the same lane.
   */
  private static final String BY_LANE = " ORDER BY lane, position";

  private record Key(Event event, boolean isHeld) {}

  private final Table outbox;
  private final Lanes lanes;
  private final EventColumns columns;

  /**
   * An estimate of how many positions a scan has to cover to find one unpublished event of this
   * relay's buckets. The width of the window is this number times the number of wanted events.
   */
  private double spread = 1;

  LaneScan(Table outbox, EventColumns columns) {
    this.outbox = outbox;
    this.lanes = new Lanes(outbox);
    this.columns = columns;
  }

  @Override
  public Found next(Sql sql, Query query, int wanted, long cursor) throws SQLException {
    long top = sql.number("SELECT MAX(position) FROM " + outbox).orElse(0L);
    long from = Math.min(top, cursor == START ? beforeFirst(sql, top) : cursor);
    long to = from + (long) Math.min((double) (top - from), wanted * spread);
    List<Key> window = to == from ? List.of() : window(sql, query, from, to, 2 * wanted);
    if (window.size() == 2 * wanted) {
      // The query for the window has reached its row limit. That query is not sorted, so the result
      // may contain an event but lack an earlier event of the same aggregate. Return nothing, and
      // use a narrower window for the next read.
      spread = Math.max(1, spread / MAX_STEP);
      return new Found(List.of(), List.of(), from, false);
    } else if (to < top) {
      spread = Math.min(MAX_STEP * spread, (double) (to - from) / Math.max(1, window.size()));
    }
    KnownRanges skipped = new KnownRanges(query.known());
    int limit = query.known().size() + wanted;
    List<Key> late = late(sql, query, from, skipped.excluded() + BY_LANE, limit - skipped.size());
    boolean isCut = late.size() == limit - skipped.size();
    if (!skipped.stillExist(sql, outbox)) {
      late = late(sql, query, from, BY_LANE, limit);
      isCut = late.size() == limit;
    }
    if (isCut && query.buckets().size() == StoreSession.BUCKETS) {
      // The query for the events at or below the cursor has reached its row limit. That query is
      // sorted by lane, so its result may lack older events of the last lanes. This relay owns all
      // buckets, and must then keep the order even between different aggregates, so it cannot use
      // that result.
      //
      // Repeat the query sorted by position, and move the cursor back to the last position that it
      // returns. The remaining events are then above the cursor, so later scans read them in their
      // windows and need not repeat this query.
      late = late(sql, query, from, " ORDER BY position", limit);
      long end = late.size() < limit ? from : late.get(limit - 1).event.position();
      return choose(late, query, wanted, START, end, false);
    }
    return isCut
        ? choose(late, query, wanted, from, from, false)
        : choose(
            Stream.concat(late.stream(), window.stream()).toList(),
            query,
            wanted,
            from,
            to,
            to == top);
  }

  private static Found choose(
      List<Key> keys, Query query, int wanted, long from, long to, boolean isLast) {
    Set<Event> known = new HashSet<>(query.known());
    List<Event> events = new ArrayList<>();
    List<Event> heldBack = new ArrayList<>();
    for (Key key : keys.stream().sorted(Comparator.comparing(Key::event, Event.ORDER)).toList()) {
      if (known.contains(key.event)) {
        continue;
      }
      if (query.holdsBack(key.event)) {
        if (!key.isHeld) {
          heldBack.add(key.event);
        }
      } else if (events.size() == wanted) {
        return new Found(events, heldBack, Math.max(from, key.event.position() - 1), false);
      } else {
        events.add(key.event);
      }
    }
    return new Found(events, heldBack, to, isLast);
  }

  private long beforeFirst(Sql sql, long top) throws SQLException {
    return sql.number(
            "SELECT position - 1 FROM %s ORDER BY %s %s"
                .formatted(
                    columns.unpublished(sql),
                    sql.dialect().unpublishedOrder(),
                    sql.dialect().limit(1)))
        .orElse(top);
  }

  /**
   * Reads the unpublished events in a window of positions, without their payloads and headers.
   *
   * <p>A relay that owns only some buckets reads the window separately in each lane of those
   * buckets. A relay that owns all buckets would have to read 128 lanes, so it reads the window as
   * a single range of positions instead. It normally reads that range through the index of
   * unpublished rows. If most positions belong to unpublished events, it reads the range directly
   * from the table.
   */
  private List<Key> window(Sql sql, Query query, long from, long to, int limit)
      throws SQLException {
    String rows;
    if (query.buckets().size() < StoreSession.BUCKETS) {
      rows =
          inLanes(
              sql,
              query.buckets().stream()
                  .flatMap(bucket -> Stream.of(bucket, bucket + Lanes.HELD))
                  .toList());
    } else if (spread < 2) {
      rows = sql.dialect().usingIndex(outbox.toString(), null) + " WHERE published_at + 0 IS NULL";
    } else {
      rows = columns.unpublished(sql);
    }
    return keys(sql, "%s AND position > %s AND position <= %s".formatted(rows, from, to), limit);
  }

  private List<Key> late(Sql sql, Query query, long cursor, String clauses, int limit)
      throws SQLException {
    return keys(
        sql,
        "%s AND position <= %s%s"
            .formatted(inLanes(sql, List.copyOf(query.buckets())), cursor, clauses),
        limit);
  }

  private String inLanes(Sql sql, List<Integer> numbers) {
    return "%s WHERE lane IN (%s)".formatted(lanes.indexed(sql), Sql.numbers(numbers));
  }

  private List<Key> keys(Sql sql, String rows, int limit) throws SQLException {
    return sql.query(
        "SELECT %s, held FROM %s %s"
            .formatted(columns.identity(sql), rows, sql.dialect().limit(limit)),
        row -> new Key(EventColumns.event(row), row.getInt(5) != 0));
  }
}
