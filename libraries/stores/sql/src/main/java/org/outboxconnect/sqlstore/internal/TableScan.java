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
 * Chooses the next events to publish by paging through the unpublished rows, always starting with
 * the oldest. This scan is for an outbox on which {@link LaneScan} cannot be used, because the
 * table lacks the indexed column {@code lane}.
 */
record TableScan(EventColumns columns) implements Scan {

  private static final int PAGE = 10_000;

  private record Pass(List<Event> events, int pages) {}

  /**
   * Finds the next events. A <i>pass</i> reads the unpublished rows with one query for each page.
   *
   * <p>A pass over several pages can miss an event. Suppose that a transaction writes the event A,
   * which belongs on page 1, and the event B, which belongs on page 2. The transaction commits
   * after the query for page 1, but before the query for page 2. The pass then sees B without A, so
   * B would be published first.
   *
   * <p>To prevent that, this method makes a second pass if the first pass has needed several pages.
   * The method compares the two results, and returns only the events before the first difference.
   * In the example, the second pass begins after the commit, so it sees A. The results then differ
   * at A, so B is not returned ahead of A.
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
