package org.outboxconnect.client.consumer.internal.processing.transaction;

import static java.util.Objects.requireNonNull;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.consumer.TransactionRunner;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure.Phase;
import org.outboxconnect.client.consumer.internal.processing.transaction.ConsumerDatabase.Purpose;
import org.outboxconnect.client.consumer.internal.tables.ConsumerTables.Tables;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.FollowUps;

/**
 * Runs the transactions that call the handler, and decides whether a failure is caused by the
 * records or affects the whole consumer.
 *
 * <p>A transaction can have committed even though an exception was thrown, for example by a
 * callback that runs after the commit. To find out whether it has, this class checks whether the
 * inbox has the records' rows.
 *
 * <p>Not thread-safe.
 */
public final class HandlerTransactions {

  private static final Logger LOG = System.getLogger(HandlerTransactions.class.getName());

  private final Settings settings;
  private final ConsumerDatabase database;
  private final Effects effects;

  /** The records whose IDs the open transaction has inserted for the handler. */
  private final List<Received.WithMessage> handled = new ArrayList<>();

  /**
   * The failures of partly committed records, by position. A record is partly committed if one of
   * the handler's own SQL statements has committed the transaction too early, as DDL does on MySQL.
   * Such a record must be dead-lettered without a retry, because a retry would repeat the committed
   * writes.
   *
   * <p>This map is needed if several records shared the transaction. After that transaction has
   * failed, the consumer calls {@link #run} for each of the records individually. Each of those
   * calls removes the record's entry, and throws the stored failure instead of calling the handler
   * again.
   */
  private final Map<RecordPosition, HandlerFailure> partlyCommitted = new HashMap<>();

  /**
   * The statements of a transaction. They may run several times, because a transaction that fails
   * is retried.
   */
  @FunctionalInterface
  public interface Body<T> {
    /** Runs the statements on the transaction's connection. */
    T on(Connection connection, boolean hasContext) throws SQLException, HandlerFailure;
  }

  /** Prepares the transactions of one thread. */
  public HandlerTransactions(
      Settings settings, ConsumerDatabase database, Settings.Handler handler) {
    this.settings = settings;
    this.database = database;
    this.effects = new Effects(settings, database.traced(handler), database.stop());
  }

  /**
   * Inserts the messages' IDs into the inbox, and calls the handler for the new messages. Call this
   * method inside a {@link Body}; see {@link Effects#apply}.
   */
  public Effects.Result apply(
      Connection connection,
      List<Received.WithMessage> records,
      Effects.BeforeHandler beforeHandler)
      throws SQLException, HandlerFailure {
    Effects.Result result =
        effects.apply(
            connection,
            records,
            fresh -> {
              beforeHandler.run(fresh);
              handled.addAll(fresh);
            });
    handled.subList(result.calls(), handled.size()).clear();
    return result;
  }

  /**
   * Runs the body in a transaction, and commits that transaction. If the application has a {@code
   * MessageContext}, the transaction runs inside that context. The context can select another
   * database for the transaction, such as a tenant's database.
   *
   * @throws HandlerFailure if the records have caused a failure, and have not been applied
   * @throws InboxConsumerException if the failure would affect every record, so that the consumer
   *     cannot continue
   */
  public <T> T run(List<Received.WithMessage> records, Body<T> body) throws HandlerFailure {
    requireNotPartlyCommitted(records);
    Throwable unusable;
    try (ContextScope scope = ContextScope.open(settings, records)) {
      try {
        return commit(records.size() > 1, connection -> body.on(connection, scope.isSet()));
      } catch (InboxConsumerException e) {
        if (!scope.isSet() || e.getCause() == null) {
          throw e;
        }
        unusable = e.getCause();
      }
    }
    // The database that the context selected is unusable. To find out whether every record would
    // fail, test the inbox in the consumer's own database by checking for a random ID. If that
    // inbox is unusable too, isRecorded throws an exception that stops the consumer. Otherwise the
    // failure is attributed to this record alone.
    isRecorded(List.of(UUID.randomUUID()));
    LOG.log(
        Level.WARNING,
        "{0} cannot use the database that its context has selected: {1}. [Hint: check that the tenant exists, and that its database has an inbox with the privileges in docs/guides/consuming.md]",
        records.get(0).position(),
        Failures.locate(unusable));
    throw new HandlerFailure(unusable, Phase.BEFORE_HANDLER);
  }

  private void requireNotPartlyCommitted(List<Received.WithMessage> records) throws HandlerFailure {
    for (Received.WithMessage record : records) {
      HandlerFailure failure = partlyCommitted.get(record.position());
      if (failure != null) {
        if (records.size() == 1) {
          partlyCommitted.remove(record.position());
        }
        throw failure;
      }
    }
  }

  private <T> T commit(boolean isBatch, TransactionRunner.Work<T> work) throws HandlerFailure {
    AtomicReference<T> result = new AtomicReference<>();
    try {
      T committed =
          database.withHandler(
              connection -> {
                reset();
                result.set(work.on(connection));
                return requireNonNull(result.get());
              },
              isBatch && settings.sizesTransactions()
                  ? Purpose.DIVISIBLE_HANDLER
                  : Purpose.HANDLER);
      reportDropped();
      return committed;
    } catch (HandlerFailure failure) {
      if (handled.isEmpty()
          || !(failure.isAtCommit() || failure.hasEndedTransaction())
          || !isRecorded(handled.stream().map(Received.WithMessage::inboxId).toList())) {
        throw failure;
      }
      if (!failure.isAtCommit()) {
        throw notePartialCommit(failure.reason(), isBatch);
      }
      LOG.log(
          Level.WARNING,
          "%s is applied and is not retried, but a callback after its commit has failed: %s"
              .formatted(handled.get(0).position(), Failures.locate(failure.reason())),
          settings.failures().loggable(failure.reason()));
      reportDropped();
      return requireNonNull(result.get());
    } finally {
      reset();
    }
  }

  private void reportDropped() {
    int dropped = FollowUps.stopDropping();
    if (dropped > 0) {
      settings.report(listener -> listener.followUpsDropped(dropped));
    }
  }

  /** Forgets what the last transaction has done. */
  private void reset() {
    handled.clear();
    FollowUps.stopDropping();
  }

  private HandlerFailure notePartialCommit(Throwable reason, boolean isBatch) {
    HandlerFailure failure = new HandlerFailure(reason, Phase.PARTLY_COMMITTED);
    LOG.log(
        Level.ERROR,
        "A statement of the handler has committed the transaction of {0}, and the writes after it are lost. It is dead-lettered now, because each retry repeats the writes before it. [Hint: move DDL, TRUNCATE, LOCK TABLES and COMMIT out of the handler, undo those writes, and retry the dead letter]",
        handled.stream().map(Received::position).toList());
    try {
      database.execute(this::deleteInboxRows);
    } catch (InboxConsumerException denied) {
      LOG.log(
          Level.ERROR,
          "Cannot delete the inbox rows of {0}, so a redrive would skip them as duplicates. [Hint: delete them before you retry the dead letters]",
          handledRows());
    }
    if (isBatch) {
      handled.forEach(record -> partlyCommitted.put(record.position(), failure));
    }
    return failure;
  }

  private void deleteInboxRows(Tables tables) throws SQLException {
    for (UUID id : handledRows()) {
      Backend.of(tables.connection()).forget(settings.schema(), settings.name(), id);
    }
  }

  private List<UUID> handledRows() {
    return handled.stream().flatMap(record -> record.entry().rowIds().stream()).toList();
  }

  /**
   * Whether the inbox has all of these IDs. To find out, this method inserts the IDs, and rolls
   * back if any of them is new. It does not use a SELECT, because a SELECT would not wait for a
   * commit that is still running.
   */
  private boolean isRecorded(List<UUID> ids) {
    try {
      return database.query(tables -> {
        if (settings
            .inbox()
            .recordAll(tables.connection(), ids)
            .contains(InboxOutcome.FIRST_TIME)) {
          throw new NotRecorded();
        }
        return true;
      });
    } catch (NotRecorded rolledBack) {
      return false;
    }
  }

  private static final class NotRecorded extends Stopped {
    private static final long serialVersionUID = 1L;
  }
}
