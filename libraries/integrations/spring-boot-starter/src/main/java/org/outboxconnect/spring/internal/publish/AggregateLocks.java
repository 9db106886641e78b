package org.outboxconnect.spring.internal.publish;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.List;
import java.util.function.BiPredicate;
import org.outboxconnect.client.InvalidEventException;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.PayloadStoreException;
import org.outboxconnect.contract.internal.Queries;

/**
 * Appends events, and keeps the locks on their aggregates from blocking a thread forever. With
 * {@code outbox.lock-aggregates}, the writer locks each event's aggregate until the transaction
 * ends.
 *
 * <p>Spring suspends a transaction while the same thread runs an inner transaction, as with {@code
 * REQUIRES_NEW}. PostgreSQL does not know that the suspended transaction waits for the inner
 * transaction, so it detects no deadlock that involves both. Suppose that the suspended transaction
 * has locked aggregate A. Two such deadlocks are possible:
 *
 * <ul>
 *   <li>The inner transaction needs A too. This class avoids the deadlock by not locking A again.
 *   <li>The inner transaction needs aggregate B, but another thread has locked B and waits for A.
 *       This class ends the deadlock with a lock timeout in the inner transaction.
 * </ul>
 */
final class AggregateLocks {
  private static final String LOCK_NOT_AVAILABLE = "55P03";

  /**
   * Sets lock_timeout to ten times deadlock_timeout for this transaction, so that a deadlock that
   * PostgreSQL cannot detect ends with a timeout. If the application has set its own lock_timeout,
   * the statement changes nothing and returns no row.
   */
  private static final String LIMIT_WAIT =
      "SELECT pg_catalog.set_config('lock_timeout', (10000 * EXTRACT(epoch FROM"
          + " pg_catalog.current_setting('deadlock_timeout')::interval))::int::text, true)"
          + " WHERE pg_catalog.current_setting('lock_timeout') = '0'";

  private static final String REMOVE_LIMIT = "SET LOCAL lock_timeout = 0";

  private AggregateLocks() {}

  /**
   * Appends a batch of events in the transaction {@code own}. This method does not lock an
   * aggregate that a suspended transaction of this thread has locked. That lock already excludes
   * all other writers, and this transaction would wait for it in vain.
   */
  static void append(
      OutboxWriter writer, Connection connection, List<OutboxEvent> batch, Tracked own)
      throws SQLException {
    if (!writer.locksAggregates()) {
      writer.appendAll(connection, batch);
      return;
    }
    String database = String.valueOf(connection.getMetaData().getURL());
    List<Tracked> outer =
        TransactionTracker.all()
            .filter(each -> !each.equals(own) && !each.locks.isEmpty() && !each.hasReleased())
            .toList();
    BiPredicate<String, String> isHeld =
        (type, id) ->
            outer.stream().anyMatch(each -> each.locks.contains(List.of(database, type, id)));
    if (outer.isEmpty()) {
      writer.appendAll(connection, batch);
    } else {
      appendInTime(writer.withoutLocks(isHeld), connection, batch);
    }
    batch.forEach(
        event -> own.locks.add(List.of(database, event.aggregateType(), event.aggregateId())));
  }

  private static void appendInTime(
      OutboxWriter writer, Connection connection, List<OutboxEvent> batch) throws SQLException {
    if (Queries.query(connection, LIMIT_WAIT, row -> true).isEmpty()) {
      writer.appendAll(connection, batch);
      return;
    }
    try {
      writer.appendAll(connection, batch);
    } catch (InvalidEventException | PayloadStoreException nothingWasSent) {
      Queries.execute(connection, REMOVE_LIMIT);
      throw nothingWasSent;
    } catch (SQLException e) {
      throw LOCK_NOT_AVAILABLE.equals(e.getSQLState())
          ? new SQLTransactionRollbackException(
              "Cannot lock the aggregate: its holder may be waiting for an aggregate that this thread's suspended transaction has locked. [Hint: retry both transactions, or publish in only one of them; lock_timeout sets how long to wait]",
              e.getSQLState(),
              e)
          : e;
    }
    Queries.execute(connection, REMOVE_LIMIT);
  }
}
