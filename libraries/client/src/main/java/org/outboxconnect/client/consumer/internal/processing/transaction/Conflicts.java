package org.outboxconnect.client.consumer.internal.processing.transaction;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import org.outboxconnect.client.consumer.TransactionPer;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Settings;

/**
 * Logs a consumer's deadlocks and serialization failures. A single conflict of this kind is normal,
 * so a warning is logged only for repeated conflicts, and at most once a minute. Thread-safe.
 */
final class Conflicts {

  private static final Logger LOG = System.getLogger(Conflicts.class.getName());
  private static final Duration PERIOD = Duration.ofMinutes(1);
  private static final int REPEATED = 3;

  private final Settings settings;
  private long periodStart;
  private long inPeriod;

  Conflicts(Settings settings) {
    this.settings = settings;
  }

  synchronized void note(Throwable conflict) {
    long now = System.nanoTime();
    if (inPeriod == 0 || now - periodStart > PERIOD.toNanos()) {
      periodStart = now;
      inPeriod = 0;
    }
    if (++inPeriod != REPEATED) {
      LOG.log(Level.DEBUG, "Retrying after a conflict: {0}", Failures.describe(conflict));
      return;
    }
    LOG.log(
        Level.WARNING,
        "Inbox consumer [{0}] has had {1} deadlocks or serialization failures within a minute, and each retry repeats the handler: {2}. [Hint: {3}]",
        settings.name(),
        REPEATED,
        Failures.describe(conflict),
        settings.transactionPer() == TransactionPer.BATCH
            ? "set transactionPer(RECORD), or in Spring Boot outbox.listener.transaction-per=record"
            : "let all handlers lock shared rows in the same order");
  }
}
