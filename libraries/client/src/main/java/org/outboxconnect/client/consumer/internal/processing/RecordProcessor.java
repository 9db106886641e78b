package org.outboxconnect.client.consumer.internal.processing;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.DeadLetterNotice;
import org.outboxconnect.client.consumer.DeadLetterReason;
import org.outboxconnect.client.consumer.FailureAction;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.consumer.internal.DeadLetter;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.RetryState;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.consumer.internal.deadletters.DeadLetterTopic;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.consumer.internal.processing.retry.Outages;
import org.outboxconnect.client.consumer.internal.processing.retry.Pauses;
import org.outboxconnect.client.consumer.internal.processing.retry.RetryPolicy;
import org.outboxconnect.client.consumer.internal.processing.transaction.ConsumerDatabase;
import org.outboxconnect.client.consumer.internal.processing.transaction.RecordTransactions;
import org.outboxconnect.client.consumer.internal.processing.transaction.Shared;
import org.outboxconnect.client.consumer.internal.tables.ParkedRecords;

/**
 * Applies, retries or dead-letters single records, as {@link RetryPolicy} decides. Not thread-safe.
 */
public final class RecordProcessor {

  private static final Logger LOG = System.getLogger(RecordProcessor.class.getName());

  /**
   * The longest backoff for which the processing thread sleeps. For a longer backoff, the consumer
   * pauses the record's partition instead, and fetches that partition's records again after the
   * pause. Both ways of waiting delay the other partitions. Up to this limit, sleeping delays them
   * less.
   */
  private static final Duration MAX_SLEEP = Duration.ofMillis(10);

  private final Settings settings;
  private final ConsumerDatabase database;
  private final DeadLetterTopic topic;
  private final Stop stop;
  private final RetryPolicy policy;
  private final RecordTransactions transactions;
  private final Pauses pauses;
  private final Outages outages;

  /** Creates a processor for the thread that uses this database. */
  public RecordProcessor(
      Shared shared,
      ConsumerDatabase database,
      RecordTransactions transactions,
      DeadLetterTopic topic,
      Stop stop) {
    this.settings = shared.settings();
    this.pauses = shared.pauses();
    this.outages = shared.outages();
    this.database = database;
    this.transactions = transactions;
    this.topic = topic;
    this.stop = stop;
    this.policy = RetryPolicy.of(settings);
  }

  /**
   * Says when an attempt to apply a record is counted. A record has a limited number of attempts,
   * and the table {@code inbox_attempt} stores how many it has used. An attempt is counted either
   * after the handler has failed, or before the handler runs. Counting beforehand costs an extra
   * transaction, but the attempt then counts even if it crashes the process.
   */
  public enum Counting {
    /** An attempt is counted after it has failed. */
    ON_FAILURE,
    /** An attempt is counted before the handler runs. */
    BEFORE_ATTEMPT,
    /**
     * Like {@link #BEFORE_ATTEMPT}, but also counts the crash of the consumer's previous process as
     * an attempt. This value is used for a record that was the only record in flight at the time of
     * that crash, because the record may have caused the crash.
     */
    INCLUDING_LAST_CRASH
  }

  /**
   * Retries one record until it is applied or dead-lettered.
   *
   * @param earlier the failure of an attempt that ran before this call, but has not been counted
   *     yet; null if there is none
   * @param first when to count the first attempt that this call makes; every further attempt is
   *     counted before it runs
   * @param parked the dead letters that can affect the record. If this method dead-letters the
   *     record, it adds the record to them
   * @param finish statements to run in the transaction that applies, dead-letters or skips the
   *     record
   * @throws Pauses.Postponed if the record has to wait for a service that is down, or for its next
   *     attempt
   */
  public void process(
      Received record,
      @Nullable HandlerFailure earlier,
      Counting first,
      ParkedRecords parked,
      ConsumerDatabase.Write finish) {
    if (earlier != null && record instanceof Received.WithMessage failed) {
      postponeIfWaiting(failed, earlier);
    }
    RetryPolicy.Decision decision =
        earlier == null || !(record instanceof Received.WithMessage failed)
            ? policy.decide(record, parked, RetryState.UNTRIED)
            : afterFailure(failed, earlier);
    Counting counting = first;
    Throwable lastFailure = earlier == null ? null : earlier.reason();
    while (decision instanceof RetryPolicy.Apply apply) {
      if (apply.backoff().compareTo(MAX_SLEEP) > 0) {
        throw pauses.postpone(record, apply.backoff(), true);
      } else if (!apply.backoff().isZero()) {
        stop.pause(apply.backoff());
      }
      try {
        attempt(apply.record(), counting, parked, finish);
        return;
      } catch (HandlerFailure failure) {
        lastFailure = failure.reason();
        decision = afterFailure(apply.record(), failure);
        counting = Counting.BEFORE_ATTEMPT;
      }
    }
    if (decision instanceof RetryPolicy.Reject reject) {
      parked.add(record);
      deadLetter(List.of(reject.letter()), lastFailure, finish);
    } else {
      database.execute(finish);
    }
  }

  private RetryPolicy.Decision afterFailure(Received.WithMessage record, HandlerFailure failure) {
    RetryState state = failure.isAttempt() ? countFailure(record, failure) : RetryState.UNTRIED;
    // The failure has been counted, so the record does not wait for a service any more.
    FailureAction action =
        outages.action(record, failure) == FailureAction.DEAD_LETTER
            ? FailureAction.DEAD_LETTER
            : FailureAction.RETRY;
    return policy.afterFailure(record, failure, action, state);
  }

  /** Whether the record has to wait for a service that is down, without using an attempt. */
  public boolean mustWait(Received.WithMessage record, HandlerFailure failure) {
    return outages.action(record, failure) == FailureAction.WAIT;
  }

  private void applyOrPostpone(Received.WithMessage record, ConsumerDatabase.Write finish)
      throws HandlerFailure {
    try {
      transactions.apply(
          List.of(record), RecordTransactions.Guard.NONE, (tables, left) -> finish.on(tables));
    } catch (HandlerFailure failure) {
      postponeIfWaiting(record, failure);
      throw failure;
    }
  }

  private void postponeIfWaiting(Received.WithMessage record, HandlerFailure failure) {
    if (mustWait(record, failure)) {
      throw pauses.postpone(record, outages.record(record, failure), false);
    }
  }

  private void attempt(
      Received.WithMessage record,
      Counting counting,
      ParkedRecords parked,
      ConsumerDatabase.Write finish)
      throws HandlerFailure {
    if (counting == Counting.ON_FAILURE) {
      applyOrPostpone(record, finish);
      return;
    }
    int crashes = counting == Counting.INCLUDING_LAST_CRASH ? policy.attemptsForCrash() : 0;
    RetryState stored = database.query(tables -> tables.attempts().start(record, crashes));
    try {
      if (policy.decide(record, parked, stored) instanceof RetryPolicy.Reject reject) {
        // Dead-letter the record without calling the handler, because inbox_attempt shows that
        // earlier processes of this consumer have used up the record's attempts.
        parked.add(record);
        deadLetter(List.of(reject.letter()), null, finish);
      } else {
        applyOrPostpone(
            record,
            tables -> {
              tables.attempts().delete(List.of(record));
              finish.on(tables);
            });
      }
    } catch (Stopped | InboxConsumerException notAnAttempt) {
      database.execute(tables -> tables.attempts().cancel(record, stored));
      throw notAnAttempt;
    }
  }

  /** Stores and reports the failure of a record that was alone in its transaction. */
  private RetryState countFailure(Received record, HandlerFailure failure) {
    Throwable reason = failure.reason();
    RetryState state =
        database.query(tables -> tables.attempts().fail(record, Failures.describe(reason)));
    LOG.log(
        Level.WARNING,
        "%s failed at attempt %d of %d: %s%s"
            .formatted(
                record.position(),
                state.attempts(),
                settings.attempts(),
                Failures.locate(reason),
                Failures.trace(record)),
        settings.failures().loggable(reason));
    settings.report(
        listener -> listener.attemptFailed(record.position(), state.attempts(), reason));
    return state;
  }

  /**
   * Returns the records that can be given to the handler. It dead-letters the records that are
   * unreadable, or whose key is blocked by an earlier dead letter. It omits the records that
   * already are dead letters.
   */
  public List<Received.WithMessage> select(List<Received> records, ParkedRecords parked) {
    List<Received.WithMessage> applicable = new ArrayList<>();
    List<DeadLetter> letters = new ArrayList<>();
    for (Received record : records) {
      RetryPolicy.Decision decision = policy.decide(record, parked, RetryState.UNTRIED);
      if (decision instanceof RetryPolicy.Apply apply) {
        applicable.add(apply.record());
      } else if (decision instanceof RetryPolicy.Reject reject) {
        parked.add(record);
        letters.add(reject.letter());
      }
    }
    if (!letters.isEmpty()) {
      deadLetter(letters, null, RecordTransactions::requireDurable);
    }
    return applicable;
  }

  /**
   * Sends the dead letters to the dead-letter topic, and then inserts their rows into {@code
   * inbox_parked}. A crash between the two steps only duplicates a dead letter. In the opposite
   * order, a crash would lose the dead letter.
   */
  private void deadLetter(
      List<DeadLetter> letters, @Nullable Throwable failure, ConsumerDatabase.Write makeDurable) {
    topic.send(letters, stop);
    database.execute(tables -> {
      tables.parked().insert(letters);
      tables.attempts().delete(letters.stream().map(DeadLetter::record).toList());
      makeDurable.on(tables);
    });
    for (DeadLetter letter : letters) {
      RecordPosition position = letter.record().position();
      LOG.log(
          letter.reason() == DeadLetterReason.WAITS ? Level.DEBUG : Level.WARNING,
          "{0} was dead-lettered after {1} attempts, reason {2}: {3}{4}",
          position,
          letter.attempts(),
          letter.reasonText(),
          letter.error(),
          Failures.trace(letter.record()));
      settings.report(
          listener -> listener.deadLettered(position, letter.reason(), letter.attempts()));
      InboxMessage message =
          letter.record() instanceof Received.WithMessage readable ? readable.message() : null;
      DeadLetterNotice notice =
          new DeadLetterNotice(
              settings.name(), position, message, letter.reason(), letter.attempts(), failure);
      settings.failures().deadLetters().call(callback -> callback.accept(notice));
    }
  }
}
