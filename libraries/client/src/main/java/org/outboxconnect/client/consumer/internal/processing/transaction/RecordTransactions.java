package org.outboxconnect.client.consumer.internal.processing.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.consumer.internal.tables.ConsumerTables.Tables;
import org.outboxconnect.client.internal.Backend;

/**
 * Applies polled records in one transaction, and reports the result. Not thread-safe.
 *
 * <p>The transaction normally runs in the consumer's <i>own database</i>, which also stores the
 * consumer's progress. The application's {@code MessageContext} can select another database or
 * schema for a record, which is called a <i>tenant's database</i> here. The inbox row and the
 * handler's changes are then written to the tenant's database, but the progress stays in the
 * consumer's own database.
 */
public final class RecordTransactions {

  private final Shared shared;
  private final ConsumerDatabase database;
  private final Stop stop;
  private final HandlerTransactions transactions;

  /** Prepares the transactions of the thread that uses this database. */
  public RecordTransactions(Shared shared, ConsumerDatabase database, Stop stop) {
    this.shared = shared;
    this.database = database;
    this.stop = stop;
    this.transactions = new HandlerTransactions(shared.settings(), database, this::handle);
  }

  /** A check in the open transaction, after the inbox insert and before the handler. */
  @FunctionalInterface
  public interface Guard {
    /** Lets every transaction call the handler. */
    Guard NONE = (connection, newRecords) -> {};

    /** Throws if the handler must not be called. */
    void check(Connection connection, int newRecords) throws SQLException;

    /**
     * Runs at the start of the transaction, before the inbox insert. Override this method for a
     * check whose result would be wrong once the records' own inbox rows have been inserted.
     */
    default void checkBeforeInsert(Connection connection) throws SQLException {}
  }

  /**
   * The result of a committed transaction.
   *
   * @param accepted the records that the application's message filter has accepted, which now have
   *     an inbox row. Each has the identity under which the inbox has it
   * @param calls how many of the accepted records were new, and were given to the handler
   * @param isInOwnDatabase false if the application's {@code MessageContext} has selected another
   *     database or schema
   * @param firstLeft the first record that the transaction has left for a later one, because it has
   *     ended early; null if it has finished all records
   */
  public record Applied(
      List<Received.WithMessage> accepted,
      int calls,
      Duration handlerTime,
      boolean isInOwnDatabase,
      @Nullable Received firstLeft) {}

  /** Stores the consumer's progress up to {@link Applied#firstLeft}. */
  @FunctionalInterface
  public interface Finish {
    /** Runs the statements in the transaction that has called the handler. */
    void on(Tables tables, @Nullable Received firstLeft) throws SQLException;
  }

  /**
   * Applies the records, or only the first ones if the {@link CallLimit} is reached. The statements
   * in {@code finish}, which store the consumer's progress, run in the same transaction. If the
   * application's {@code MessageContext} has selected a tenant's database, {@code finish} runs
   * afterwards, in a second transaction in the consumer's own database. If the consumer crashes
   * between the two transactions, its progress is not stored, so the record is redelivered. The
   * tenant's inbox then recognizes the record as a duplicate.
   */
  public Applied apply(List<Received.WithMessage> records, Guard guard, Finish finish)
      throws HandlerFailure {
    Applied applied = commit(records, guard, finish, finish);
    shared.outages().succeeded(applied.accepted);
    return applied;
  }

  /**
   * Applies a record while earlier records of its partition may be unfinished. This method
   * therefore does not advance {@code inbox_progress}, the table that stores the offset up to which
   * each partition is finished.
   *
   * @param check a check that runs at the end of the transaction. It is skipped if the transaction
   *     is in a tenant's database
   */
  public Applied applyAhead(Received.WithMessage record, Guard guard, ConsumerDatabase.Write check)
      throws HandlerFailure {
    return commit(List.of(record), guard, (tables, left) -> check.on(tables), null);
  }

  /**
   * Applies the records in one transaction, commits it, and reports the result to the application's
   * listener.
   *
   * @param inside the statements to run at the end of the transaction. They are skipped if the
   *     transaction is in a tenant's database
   * @param afterTenant the statements to run after a transaction in a tenant's database; null if
   *     there are none. They run in a second transaction, in the consumer's own database
   */
  private Applied commit(
      List<Received.WithMessage> records, Guard guard, Finish inside, @Nullable Finish afterTenant)
      throws HandlerFailure {
    long start = System.nanoTime();
    List<Received.WithMessage> rejected = new ArrayList<>();
    List<Received.WithMessage> accepted = shared.unhandled().select(records, rejected);
    Applied applied =
        transactions.run(
            accepted,
            (connection, hasContext) -> applyIn(connection, hasContext, accepted, guard, inside));
    Received left = applied.firstLeft;
    if (!applied.isInOwnDatabase && afterTenant != null) {
      database.execute(tables -> afterTenant.on(tables, left));
    }
    Duration took = Duration.ofNanos(System.nanoTime() - start);
    if (left != null) {
      rejected.retainAll(records.subList(0, records.indexOf(left)));
    }
    rejected.forEach(shared.unhandled()::report);
    if (!applied.accepted.isEmpty()) {
      int duplicates = applied.accepted.size() - applied.calls;
      shared.duplicates().note(applied.calls, duplicates);
      shared.settings().report(listener -> listener.applied(applied.calls, duplicates, took));
    }
    return applied;
  }

  private Applied applyIn(
      Connection connection,
      boolean hasContext,
      List<Received.WithMessage> accepted,
      Guard guard,
      Finish finish)
      throws SQLException, HandlerFailure {
    guard.checkBeforeInsert(connection);
    Effects.Result result =
        transactions.apply(connection, accepted, fresh -> guard.check(connection, fresh.size()));
    int finished = result.finished().size();
    Received left = finished < accepted.size() ? accepted.get(finished) : null;
    Tables tables = database.tablesOn(connection);
    boolean isOwn = !hasContext || tables.progress().isVisible(accepted.get(0).partition());
    if (isOwn) {
      finish.on(tables, left);
    } else {
      requireDurable(tables);
    }
    return new Applied(result.finished(), result.calls(), result.handlerTime(), isOwn, left);
  }

  private void handle(Connection connection, List<Received.WithMessage> records) throws Exception {
    try {
      database.clock().handle(connection, records);
    } finally {
      // The handler's call may have left the thread's interrupt flag set. Keep the flag only if the
      // interrupt may come from a shutdown. A shutdown first requests a stop and then interrupts
      // the thread, so the flag can be cleared if no stop is requested.
      if (!stop.isRequested()) {
        Thread.interrupted();
      }
    }
  }

  /** Makes the commit of the current transaction durable. */
  public static void requireDurable(Tables tables) throws SQLException {
    Backend.of(tables.connection()).requireDurableCommit();
  }
}
