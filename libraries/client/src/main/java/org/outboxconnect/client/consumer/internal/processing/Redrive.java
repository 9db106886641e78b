package org.outboxconnect.client.consumer.internal.processing;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.consumer.RedriveResult;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Identity;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.consumer.internal.deadletters.DeadLetterReader;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.consumer.internal.processing.transaction.ConsumerDatabase;
import org.outboxconnect.client.consumer.internal.processing.transaction.Effects;
import org.outboxconnect.client.consumer.internal.processing.transaction.HandlerTransactions;
import org.outboxconnect.client.consumer.internal.processing.transaction.Shared;
import org.outboxconnect.client.consumer.internal.processing.transaction.Unhandled;
import org.outboxconnect.client.consumer.internal.tables.ConsumerTables.Tables;
import org.outboxconnect.client.internal.Backend;

/**
 * Reads the dead-letter topic, and calls the handler again for the records that still have a row in
 * {@code inbox_parked}. An instance performs one such redrive. The application can start a redrive
 * directly. {@link RequestedRetries} also starts redrives, at an operator's request or on a
 * schedule.
 */
public final class Redrive {

  private static final Logger LOG = System.getLogger(Redrive.class.getName());

  private final Settings settings;
  private final ConsumerDatabase database;
  private final HandlerTransactions transactions;
  private final Unhandled unhandled;
  private final Set<Identity> failed = new HashSet<>();
  private final Set<Identity> waiting = new HashSet<>();
  private int applied;
  private int duplicates;

  /** Prepares the redrive, without connecting. */
  public Redrive(Settings settings) {
    this(settings, new ConsumerDatabase(new Shared(settings), new Stop()));
  }

  Redrive(Settings settings, ConsumerDatabase database) {
    this.settings = settings;
    this.database = database;
    transactions = new HandlerTransactions(settings, database, database.clock()::handle);
    unhandled = new Unhandled(settings);
  }

  /**
   * Redrives all dead letters. While dead letters remain, this method reads the topic again, until
   * one pass over the topic resolves none of them.
   */
  public RedriveResult run() {
    try {
      return run(record -> true, () -> database.query(tables -> tables.parked().count()));
    } catch (Stopped interrupted) {
      throw new InboxConsumerException("The redrive was interrupted", interrupted);
    }
  }

  /**
   * Redrives the selected records. {@code remaining} returns how many of them still have a row in
   * {@code inbox_parked}.
   */
  RedriveResult run(Predicate<Received> selected, LongSupplier remaining) {
    long left = remaining.getAsLong();
    for (int before = -1; left > 0 && applied + duplicates > before; ) {
      before = applied + duplicates;
      waiting.clear();
      DeadLetterReader.read(
          settings,
          record -> {
            if (selected.test(record)) {
              redrive(record);
            }
          });
      left = remaining.getAsLong();
    }
    warnOfMissing(left - failed.size() - waiting.size());
    return new RedriveResult(applied, duplicates, failed.size(), left);
  }

  private void warnOfMissing(long missing) {
    if (missing > 0) {
      LOG.log(
          Level.WARNING,
          "{0} rows of inbox_parked had no record in dead-letter topic [{1}]. [Hint: redrive again;"
              + " if they remain, the topic was recreated or its records expired: reset the offsets"
              + " of the group to the first such row, so that the consumer copies them again]",
          missing,
          settings.deadLetterTopic());
    }
  }

  private void redrive(Received record) {
    if (failed.contains(Identity.of(record))) {
      return;
    }
    try {
      Outcome outcome = apply(record);
      applied += outcome == Outcome.APPLIED ? 1 : 0;
      duplicates += outcome == Outcome.DUPLICATE ? 1 : 0;
    } catch (HandlerFailure failure) {
      if (failure.reason() instanceof InterruptedException
          || Thread.currentThread().isInterrupted()) {
        // An interrupt ends the whole redrive, and does not count as a failure of this record.
        Thread.currentThread().interrupt();
        throw new Stopped();
      }
      countFailure(record, failure);
    }
  }

  private Outcome apply(Received record) throws HandlerFailure {
    if (!(record instanceof Received.WithMessage readable)) {
      if (database.query(tables -> tables.parked().lock(record)).isPresent()) {
        failed.add(Identity.of(record));
      }
      return Outcome.SKIPPED;
    }
    List<Received.WithMessage> rejected = new ArrayList<>();
    List<Received.WithMessage> accepted = unhandled.select(List.of(readable), rejected);
    // Check the record's row in inbox_parked in a separate transaction. At an isolation level such
    // as REPEATABLE READ, a transaction keeps the snapshot of its first query. If this query ran in
    // the handler's transaction, the handler would not see the changes that were committed between
    // this query and the call of the handler.
    if (database.query(tables -> lockIfNext(tables, record)).isEmpty()) {
      return Outcome.SKIPPED;
    }
    Outcome outcome = commit(record, accepted);
    if (settings.context() != null) {
      // Delete the row in a separate transaction, because the application's MessageContext may have
      // directed the handler's transaction to a tenant's database.
      database.execute(tables -> deleteRow(tables, record));
    }
    rejected.forEach(unhandled::report);
    return outcome;
  }

  private Outcome commit(Received record, List<Received.WithMessage> accepted)
      throws HandlerFailure {
    return transactions.run(
        accepted,
        (connection, hasContext) -> {
          Outcome result = effect(connection, accepted);
          if (settings.context() == null) {
            deleteRow(database.tablesOn(connection), record);
          }
          return result;
        });
  }

  private void deleteRow(Tables tables, Received record) throws SQLException {
    Optional<RecordPosition> row = tables.parked().lock(record);
    if (row.isPresent()) {
      tables.parked().delete(row.get());
    }
  }

  /**
   * Locks the record's row in {@code inbox_parked}, and returns the row's position. The result is
   * empty if the record has no row, or if {@link KeyPolicy#WAIT} makes the record wait for an
   * earlier dead letter with the same key.
   */
  private Optional<RecordPosition> lockIfNext(Tables tables, Received record) throws SQLException {
    Optional<RecordPosition> row = tables.parked().lock(record);
    if (row.isPresent()
        && settings.keyPolicy() == KeyPolicy.WAIT
        && tables.parked().hasEarlier(record, row.get())) {
      waiting.add(Identity.of(record));
      return Optional.empty();
    }
    return row;
  }

  private Outcome effect(Connection connection, List<Received.WithMessage> accepted)
      throws SQLException, HandlerFailure {
    int count = transactions.apply(connection, accepted, Effects.BeforeHandler.NOTHING).calls();
    // The handler may have turned synchronous_commit off. Make sure that the commit still waits
    // until the transaction is flushed to disk.
    Backend.of(connection).requireDurableCommit();
    return count > 0 ? Outcome.APPLIED : Outcome.DUPLICATE;
  }

  private void countFailure(Received record, HandlerFailure failure) {
    String error = failure.unreadable().orElseGet(() -> Failures.describe(failure.reason()));
    failed.add(Identity.of(record));
    LOG.log(
        Level.WARNING,
        "%s failed again during the redrive: %s%s"
            .formatted(record.position(), error, Failures.trace(record)),
        settings.failures().loggable(failure.reason()));
    database.execute(tables -> {
      Optional<RecordPosition> row = tables.parked().lock(record);
      if (row.isPresent()) {
        tables.parked().fail(row.get(), error);
      }
    });
  }

  private enum Outcome {
    APPLIED,
    DUPLICATE,
    SKIPPED
  }
}
