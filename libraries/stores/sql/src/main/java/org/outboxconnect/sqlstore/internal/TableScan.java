package org.outboxconnect.sqlstore.internal;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.StoreSession.Query;
import org.outboxconnect.sql.internal.Sql;

/**
 * Chooses the next events in an outbox that lacks the indexed column {@code lane}, which {@link
 * LaneScan} needs. Each read pages through the unpublished rows, starting with the oldest.
 */
record TableScan(EventColumns columns) implements Scan {

  private static final int PAGE = 10_000;

  private record Pass(List<Event> events, int pages) {}

  /**
   * Finds the next events. A <i>pass</i> reads the unpublished rows with one query for each page.
   * If the first pass needs several pages, this method makes a second pass, for the following
   * reason. If a transaction commits between the queries for two pages, the first pass misses those
   * of its events that belong on the pages already read, and sees only its later events. A second
   * pass sees the earlier events too. The method therefore returns only the leading events on which
   * both passes agree, because no event is missing among them.
   */
  @Override
  public Found next(Sql sql, Query query, int wanted, long cursor) throws SQLException {
    Pass first = pass(sql, query, wanted);
    List<Event> second =
        first.pages == 1 || first.events.isEmpty() ? first.events : pass(sql, query, wanted).events;
    int same = 0;
    while (same < Math.min(first.events.size(), second.size())
        && first.events.get(same).equals(second.get(same))) {
      same++;
    }
    boolean isLast = same == second.size() && same < wanted;
    return new Found(
        second.subList(0, same),
        List.of(),
        isLast ? Long.MAX_VALUE : same == 0 ? START : second.get(same - 1).position(),
        isLast);
  }

  private Pass pass(Sql sql, Query query, int wanted) throws SQLException {
    String select =
        "SELECT %s FROM %s AND position > ? AND %s IN (%s) ORDER BY %s "
            .formatted(
                columns.identity(sql),
                columns.unpublished(sql),
                sql.dialect().bucketOf("aggregate_id"),
                Sql.numbers(query.buckets()),
                sql.dialect().unpublishedOrder());
    Set<Event> known = new HashSet<>(query.known());
    List<Event> events = new ArrayList<>();
    long after = START;
    for (int pages = 1, size = known.size() + wanted; ; pages++, size = Math.max(size, PAGE)) {
      List<Event> page = sql.query(select + sql.dialect().limit(size), EventColumns::event, after);
      page.stream()
          .filter(event -> !known.contains(event) && !query.holdsBack(event))
          .limit(wanted - events.size())
          .forEach(events::add);
      if (events.size() == wanted || page.size() < size) {
        return new Pass(events, pages);
      }
      after = page.get(size - 1).position();
    }
  }
}
