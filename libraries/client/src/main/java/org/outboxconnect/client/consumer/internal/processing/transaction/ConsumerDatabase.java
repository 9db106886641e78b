package org.outboxconnect.client.consumer.internal.processing.transaction;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.OutboxException;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.TransactionRunner;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.consumer.internal.StoredPayloads;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerClock;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.consumer.internal.processing.retry.RetryPolicy;
import org.outboxconnect.client.consumer.internal.tables.ConsumerTables;
import org.outboxconnect.client.consumer.internal.tables.ConsumerTables.Tables;
import org.outboxconnect.client.internal.RunningStatement;
import org.outboxconnect.client.internal.SqlStates;
import org.outboxconnect.client.internal.TestResets;
import org.outboxconnect.client.internal.Transactions;
import org.outboxconnect.contract.internal.Causes;
import org.outboxconnect.contract.internal.tracing.JavaAgent;
import org.outboxconnect.contract.internal.tracing.Scope;

/**
 * Runs the transactions of an inbox consumer, and retries them after transient failures for as long
 * as it takes. A transaction either calls the application's message handler, or does
 * <em>bookkeeping</em>, which means that it runs only the consumer's own statements. Only {@link
 * #cancel} and {@link #abort} are thread-safe.
 */
public final class ConsumerDatabase {

  private static final Logger LOG = System.getLogger(ConsumerDatabase.class.getName());

  private final Settings settings;
  private final Stop stop;
  private final HandlerClock clock;
  private final ConsumerTables tables;
  private final Conflicts conflicts;
  private volatile @Nullable Connection inUse;
  private @Nullable Exception workFailure;
  private boolean committing;

  /**
   * The scope that suppresses tracing. It is open while a transaction runs the consumer's own
   * statements, so that they start no traces.
   */
  private Scope untraced = Scope.NONE;

  /** Creates the database access of one thread, which ends its retries at a stop. */
  public ConsumerDatabase(Shared shared, Stop stop) {
    this.settings = shared.settings();
    this.stop = stop;
    this.clock = new HandlerClock(settings);
    this.tables = shared.tables();
    this.conflicts = shared.conflicts();
  }

  /** What a transaction does. */
  enum Purpose {
    BOOKKEEPING,
    /**
     * Bookkeeping in a tenant's database, which the application's {@code MessageContext} has
     * selected. If that database has been removed, the transaction fails instead of being retried.
     */
    TENANT_BOOKKEEPING,
    /**
     * The transaction calls the handler. After a deadlock or serialization failure, it is retried
     * unchanged.
     */
    HANDLER,
    /**
     * The transaction calls the handler for several records. After a deadlock or serialization
     * failure, it is not retried as a whole. Instead, each record is retried in a transaction of
     * its own.
     */
    DIVISIBLE_HANDLER
  }

  /**
   * Returns the {@link HandlerClock}, which measures how long the current call of the handler has
   * been running. Call the handler through that clock. If the call hangs, another thread can then
   * end both the call and its transaction.
   */
  public HandlerClock clock() {
    return clock;
  }

  /** The flag that asks this object's transactions to end. */
  Stop stop() {
    return stop;
  }

  /**
   * Statements without a result. They may run several times, because a transaction that fails is
   * retried.
   */
  @FunctionalInterface
  public interface Write {
    /** Runs the statements in the current transaction. */
    void on(Tables tables) throws SQLException;
  }

  /** Statements with a result. */
  @FunctionalInterface
  public interface Query<T> {
    /** Runs the statements in the current transaction, and returns their result. */
    T on(Tables tables) throws SQLException;
  }

  /**
   * Runs work that calls the handler in a transaction, and commits that transaction.
   *
   * @throws HandlerFailure if the handler or the commit failed, and the failure is not transient
   * @throws InboxConsumerException if anything else failed, and the failure is not transient
   * @throws Regroup.Conflicted if the purpose is {@link Purpose#DIVISIBLE_HANDLER}, and the
   *     transaction had a deadlock or serialization failure
   * @throws Stopped if a stop was requested before the pool supplied a connection, or if the
   *     transaction failed after such a request, which may have cancelled a statement
   */
  <T> T withHandler(TransactionRunner.Work<T> work, Purpose purpose) throws HandlerFailure {
    return retrying(
        connection -> {
          stop.check();
          return work.on(connection);
        },
        purpose);
  }

  /**
   * Wraps a handler so that it is traced. Tracing is suppressed for the consumer's own statements,
   * so the wrapper turns tracing on for the duration of the handler's call.
   */
  Settings.Handler traced(Settings.Handler handler) {
    return (connection, records) -> {
      resumeTracing();
      try {
        handler.handle(connection, records);
      } finally {
        untraced = JavaAgent.untraced();
      }
    };
  }

  private void resumeTracing() {
    untraced.close();
    untraced = Scope.NONE;
  }

  /**
   * Gives access to the consumer's tables through this connection. Work that calls the handler
   * needs this method, because it receives only the connection.
   */
  public Tables tablesOn(Connection connection) throws SQLException {
    return tables.on(connection);
  }

  /** Runs bookkeeping statements in a transaction, commits it, and returns their result. */
  public <T> T query(Query<T> work) {
    return query(work, Purpose.BOOKKEEPING);
  }

  @SuppressWarnings(
      "try") // The try block does not use the scope variable, which exists only to be closed.
  private <T> T query(Query<T> work, Purpose purpose) {
    try (Scope includingCommit = JavaAgent.untraced()) {
      return retrying(connection -> work.on(tables.on(connection)), purpose);
    } catch (HandlerFailure impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Runs statements that do not call the handler, in a transaction of their own. */
  public void execute(Write write) {
    execute(write, Purpose.BOOKKEEPING);
  }

  /**
   * Runs bookkeeping statements while the application's {@code MessageContext} may have selected a
   * tenant's database. Unlike {@link #execute(Write)}, this method fails instead of retrying if
   * that database no longer exists.
   */
  public void executeInContext(Write write) {
    execute(write, Purpose.TENANT_BOOKKEEPING);
  }

  private void execute(Write write, Purpose purpose) {
    query(
        bound -> {
          write.on(bound);
          return true;
        },
        purpose);
  }

  private <T> T retrying(TransactionRunner.Work<T> work, Purpose purpose) throws HandlerFailure {
    boolean callsHandler = purpose == Purpose.HANDLER || purpose == Purpose.DIVISIBLE_HANDLER;
    RetryPolicy.FailureCounts counts = RetryPolicy.FailureCounts.NONE;
    while (true) {
      try {
        return once(work, callsHandler);
      } catch (Stopped | InboxConsumerException end) {
        throw end;
      } catch (Exception failure) {
        Throwable reason = failure instanceof HandlerFailure handler ? handler.reason() : failure;
        if (stop.isRequested()) {
          LOG.log(
              Level.INFO,
              "A transaction failed while the inbox consumer was stopping: {0}",
              Failures.describe(reason));
          // Clear the interrupt flag. The interrupt was meant for the handler, and must not
          // prevent the cleanup that follows.
          Thread.interrupted();
          throw new Stopped();
        }
        counts = counts.plus(failure);
        if (failure instanceof StoredPayloads.Outage outage) {
          awaitStore(outage, counts.total());
        } else if (RetryPolicy.isTransient(failure, counts)
            && !(purpose != Purpose.BOOKKEEPING && isRemovedTenant(failure))) {
          backOff(reason, counts.total());
          if (purpose == Purpose.DIVISIBLE_HANDLER && SqlStates.isConflict(failure)) {
            throw new Regroup.Conflicted();
          }
        } else if (failure instanceof HandlerFailure handler) {
          throw handler;
        } else {
          throw fatal(failure);
        }
      }
    }
  }

  /**
   * Whether the failure shows that the application's {@code MessageContext} has selected a database
   * that no longer exists. A connection pool reports a missing database like an outage, so the
   * failure looks transient. Without this check, the transaction would be retried forever.
   */
  private boolean isRemovedTenant(Exception failure) {
    return settings.context() != null && SqlStates.isMissingDatabase(failure);
  }

  /**
   * Runs the work in one transaction. This method throws what the work threw, even if the {@link
   * TransactionRunner} has wrapped, replaced or swallowed that exception.
   */
  private <T> T once(TransactionRunner.Work<T> work, boolean callsHandler) throws Exception {
    workFailure = null;
    committing = false;
    try {
      T result = settings.transactions().run(connection -> track(connection, work));
      if (!committing) {
        throw badRunner("returned although its work did not complete");
      }
      return result;
    } catch (Exception | StackOverflowError | LinkageError | AssertionError e) {
      if (workFailure != null) {
        throw workFailure;
      }
      if (callsHandler && committing) {
        throw new HandlerFailure(e, HandlerFailure.Phase.COMMIT);
      }
      throw e;
    } finally {
      // Keep the connection available to cancel() and abort() until here, because the commit may
      // block too.
      inUse = null;
    }
  }

  private <T> T track(Connection connection, TransactionRunner.Work<T> work) throws Exception {
    inUse = connection;
    workFailure = null;
    committing = false;
    untraced = JavaAgent.untraced();
    try {
      if (connection.getAutoCommit()) {
        throw badRunner("supplied a connection in auto-commit mode");
      }
      T result = work.on(connection);
      committing = true;
      return result;
    } catch (Exception e) {
      workFailure = e;
      throw e;
    } finally {
      // Resume tracing before the commit, because the application's callbacks run during the
      // commit.
      resumeTracing();
    }
  }

  /** Cancels the running statement, if there is one. */
  public void cancel() {
    Connection connection = inUse;
    if (connection != null) {
      RunningStatement.cancel(connection);
    }
  }

  /** Aborts the connection of the open transaction, if there is one. */
  public void abort() {
    Connection connection = inUse;
    try {
      if (connection != null) {
        connection.abort(Runnable::run);
      }
    } catch (SQLException e) {
      LOG.log(Level.DEBUG, "Cannot abort the connection: {0}", Failures.describe(e));
    }
  }

  /**
   * Returns a hint that the connection pool may be too small, or an empty string. A pool reports
   * its timeout with {@link SQLTransientConnectionException}. The hint is only a guess, because a
   * database outage can cause that exception too.
   */
  private String poolHint(Throwable failure) {
    boolean mayBePool =
        Causes.of(failure, SQLTransientConnectionException.class).findAny().isPresent();
    return mayBePool && settings.parallelKeys() > 1
        ? ". [Hint: if the database is reachable, the pool may be too small. It needs %d connections for %d parallel keys]"
            .formatted(settings.parallelKeys() + 1, settings.parallelKeys())
        : "";
  }

  private void backOff(Throwable failure, int failures) {
    boolean conflict = SqlStates.isConflict(failure);
    if (conflict) {
      conflicts.note(failure);
    } else {
      LOG.log(
          Level.WARNING,
          "Retrying a transaction of the inbox consumer (failure {0}): {1}{2}",
          failures,
          Failures.describe(failure),
          poolHint(failure));
    }
    settings.report(listener -> listener.databaseTrouble(failures, failure));
    stop.pause(
        conflict
            ? Duration.ofMillis(Transactions.pauseMillis(failures))
            : settings.backoff().after(failures));
  }

  private void awaitStore(StoredPayloads.Outage outage, int failures) {
    LOG.log(
        Level.WARNING,
        "The payload store failed, retrying (failure {0}): {1}",
        failures,
        outage.getMessage());
    settings.report(listener -> listener.payloadStoreFailed(failures, outage.failure()));
    stop.pause(settings.backoff().after(failures));
  }

  private static InboxConsumerException badRunner(String problem) {
    return new InboxConsumerException(
        "The TransactionRunner %s. [Hint: call the work with the connection of a new transaction, and rethrow its exceptions]"
            .formatted(problem),
        null);
  }

  private static InboxConsumerException fatal(Exception failure) {
    if (failure.getClass() == OutboxException.class) {
      // This exception reports a defect of the inbox table, and its message already has a hint.
      return new InboxConsumerException(
          "The inbox consumer cannot continue. " + failure.getMessage(), failure);
    }
    return new InboxConsumerException(
        ("The inbox consumer cannot use its tables: %s. [Hint: run"
                + " schema/migrations/inbox and grant the privileges listed in"
                + " docs/guides/consuming.md; if the migrations ran in a separate schema, call"
                + " schema(\"outbox_connect\") on the builder. %s]")
            .formatted(Failures.describe(failure), TestResets.AFTER_DROP),
        failure);
  }
}
