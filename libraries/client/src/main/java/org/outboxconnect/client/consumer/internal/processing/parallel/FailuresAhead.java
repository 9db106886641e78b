package org.outboxconnect.client.consumer.internal.processing.parallel;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import org.outboxconnect.client.consumer.FailureAction;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.consumer.internal.processing.retry.Outages;
import org.outboxconnect.client.consumer.internal.processing.retry.RetryPolicy;
import org.outboxconnect.client.consumer.internal.processing.transaction.Shared;

/**
 * Handles the failures of records that run ahead. Thread-safe.
 *
 * <p>When a consumer processes different keys in parallel, a record can run in two ways (see {@link
 * KeyScheduler}). It runs <em>ahead</em> if an earlier record of its partition is still unfinished.
 * It runs in its <em>turn</em> once all earlier records have finished.
 *
 * <p>A record's attempts are counted in the database only when the record runs in its turn, and
 * only then can the record become a dead letter. If a record fails while it runs ahead, this class
 * counts the failure in memory. From that count, {@link RetryPolicy} decides whether the record may
 * run ahead again after a backoff, or has to wait for its turn.
 */
final class FailuresAhead {

  private static final Logger LOG = System.getLogger(FailuresAhead.class.getName());

  /**
   * An outage of a service that the handler calls can fail thousands of records, so at most one
   * failure is logged in this interval.
   */
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

  private final Settings settings;
  private final Outages outages;
  private long logDueAt = System.nanoTime();
  private int unlogged;

  FailuresAhead(Shared shared) {
    this.settings = shared.settings();
    this.outages = shared.outages();
  }

  /**
   * Returns the delay after which the record may run ahead again, or empty if it has to wait for
   * its turn.
   */
  Optional<Duration> backoff(Pending pending, HandlerFailure failure) {
    pending.failuresAhead++;
    FailureAction action = outages.action(pending.readable(), failure);
    if (action == FailureAction.RETRY) {
      pending.attemptsAhead++;
    }
    return RetryPolicy.of(settings)
        .backoffAfter(action, pending.attemptsAhead, pending.failuresAhead);
  }

  /** Logs a failure, unless another failure was logged within the last {@link #LOG_INTERVAL}. */
  void log(Received record, HandlerFailure failure) {
    int others;
    synchronized (this) {
      if (System.nanoTime() - logDueAt < 0) {
        unlogged++;
        return;
      }
      logDueAt = System.nanoTime() + LOG_INTERVAL.toNanos();
      others = unlogged;
      unlogged = 0;
    }
    LOG.log(
        Level.WARNING,
        "%s has failed, and its key waits. No attempt is counted while an earlier record of its partition is unfinished%s: %s%s"
            .formatted(
                record.position(),
                others == 0
                    ? ""
                    : " (%d more such failures since the last message)".formatted(others),
                Failures.locate(failure.reason()),
                Failures.trace(record)),
        settings.failures().loggable(failure.reason()));
  }
}
