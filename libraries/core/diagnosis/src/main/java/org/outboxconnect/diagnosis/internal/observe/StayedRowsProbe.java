package org.outboxconnect.diagnosis.internal.observe;

import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.outboxconnect.contract.internal.postgresql.OneTable;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;

/**
 * Counts the rows that stayed in the table of a one-table setup, from their two timestamps. Without
 * an index, that reads a table of RETAINED rows in full. A count is therefore reused, so that
 * counting takes at most one percent of the time. Not thread-safe.
 */
final class StayedRowsProbe {

  private static final int PAUSE_FACTOR = 100;

  /** After a count that takes longer, the poll counts no further table, to keep its deadline. */
  private static final long POLL_BUDGET_NANOS = Duration.ofSeconds(1).toNanos();

  /**
   * Returns why the rows cannot be counted, or null. Asking first keeps an error per poll out of
   * the server's log. A table with row security is not read, because its policies could hide rows,
   * and would run their owner's code with the monitor's privileges.
   */
  private static final String OBSTACLE =
      """
      SELECT CASE
        WHEN count(*) < 2 THEN 'the table lacks the timestamptz columns created_at and published_at'
        WHEN bool_or(c.relrowsecurity) THEN 'the table has row security'
        WHEN NOT bool_and(pg_catalog.has_schema_privilege(n.oid, 'USAGE')
                          AND pg_catalog.has_column_privilege(c.oid, a.attnum, 'SELECT'))
          THEN 'grant pg_monitor SELECT (created_at, published_at) on the table, and USAGE on its schema'
        END AS obstacle
      FROM pg_catalog.pg_class AS c
      JOIN pg_catalog.pg_namespace AS n ON n.oid = c.relnamespace
      JOIN pg_catalog.pg_attribute AS a ON a.attrelid = c.oid
      WHERE n.nspname = ? AND c.relname = ? AND c.relkind IN ('r', 'p')
        AND a.attname IN ('created_at', 'published_at') AND a.atttypid = 'pg_catalog.timestamptz'::regtype
      """;

  private static final String COUNT =
      """
      SELECT count(*) AS stayed, extract(epoch FROM clock_timestamp() - min(created_at))::float8 AS oldest
      FROM (SELECT created_at FROM %s WHERE %s LIMIT %d) AS stayed
      """;

  private static final Reading<WaitingRows> POSTPONED =
      Reading.unknown(Reason.NOT_APPLICABLE, "counting those of another table took too long");

  private final Map<OutboxTable, Count> counts = new HashMap<>();
  private boolean isBudgetSpent;

  private record Count(Reading<WaitingRows> rows, long reusedUntilNanos) {}

  /** Begins a poll. */
  void reset() {
    isBudgetSpent = false;
  }

  /**
   * Returns the rows that stayed. A missing grant is not a failure, because a table of release
   * 0.8.0 lacks it. After a failure, rows that were found before are returned again, so that their
   * alert does not look resolved.
   */
  Reading<WaitingRows> read(Session session, OutboxTable table) {
    long start = System.nanoTime();
    Count last = counts.getOrDefault(table, new Count(POSTPONED, start));
    if (isBudgetSpent || start - last.reusedUntilNanos() < 0) {
      return last.rows();
    }
    Reading<WaitingRows> rows = count(session, table);
    long took = System.nanoTime() - start;
    isBudgetSpent = took > POLL_BUDGET_NANOS;
    if (rows.hasFailed() && last.rows().value().filter(found -> found.count() > 0).isPresent()) {
      rows = last.rows();
    }
    counts.put(table, new Count(rows, start + took * PAUSE_FACTOR));
    return rows;
  }

  private static Reading<WaitingRows> count(Session session, OutboxTable table) {
    try {
      String obstacle =
          session.one(OBSTACLE, row -> row.text("obstacle"), table.schema(), table.table());
      return obstacle.isEmpty()
          ? Reading.known(
              session.one(
                  COUNT.formatted(table.quotedName(), OneTable.STAYED, WaitingRows.LIMIT),
                  row -> new WaitingRows(row.number("stayed"), row.age("oldest"))))
          : Reading.unknown(Reason.NOT_APPLICABLE, obstacle);
    } catch (SQLException failure) {
      return SqlState.reading(failure);
    }
  }
}
