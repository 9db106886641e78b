package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.hold.Culprit;
import org.outboxconnect.connect.internal.cdc.postgres.Failures;
import org.outboxconnect.connect.internal.delivery.gate.Receipt;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads records from the slot and adds them to the task's gate. The <i>gate</i> is the {@code
 * SendGate}, which queues records until Connect takes them. The reading is done by a {@link
 * SlotSession}, which lasts for one connection to the slot. After each failure, this class decides
 * whether to open a new session or to fail the task. This class does no I/O of its own, and starts
 * no thread.
 */
final class Relay {

  private static final Logger LOG = LoggerFactory.getLogger(Relay.class);
  private static final Duration FIRST_BACKOFF = Duration.ofMillis(250);

  /** The longest wait while a frozen worker may be about to lose its locks. */
  private static final Duration IN_USE_BACKOFF = Duration.ofSeconds(2);

  /** How often the standby tries the reader's lock. */
  private static final Duration STANDBY_INTERVAL = Duration.ofMillis(250);

  /**
   * How long one of two tasks waits at its start, so that the other usually becomes the reader. The
   * choice varies with each requested restart, because a fault may affect only one worker.
   */
  private static final Duration HEAD_START = Duration.ofSeconds(1);

  /** Filters the records just before they are added to the gate. */
  interface Admission {
    /**
     * Returns the records to send, in their order. A record that is left out is never sent, but the
     * relay treats it as delivered.
     */
    List<SourceRecord> admit(List<SourceRecord> records) throws InterruptedException;
  }

  private final TaskServices services;
  private final SlotSession.Opener opener;
  private final CdcConfig config;
  private final Ticker ticker;
  private volatile @Nullable SlotSession session;
  private Receipt lastReceipt = Receipt.NOTHING;
  private Duration backoff = FIRST_BACKOFF;
  private long nextAttempt;
  private @Nullable Long blockedSince;
  private String lastFailure = "";
  private boolean isStandby;

  Relay(TaskServices services, SlotSession.Opener opener) {
    this.opener = opener;
    this.services = services;
    this.config = services.config();
    this.ticker = services.ticker();
    boolean yields = config.hasStandby() && config.restartId() % 2 != config.taskIndex();
    this.nextAttempt = ticker.nanos() + (yields ? HEAD_START.toNanos() : 0);
  }

  /**
   * Adds the next records to the gate. If no record is available after a short wait, this method
   * returns without adding any. Call it when the gate is empty.
   */
  void fillGate(Admission admission) throws InterruptedException {
    SlotSession current = session;
    if (current == null) {
      // Reconnect only when the backoff is over and Kafka has acknowledged the previous session's
      // records. The next session resumes from the offset that Connect has stored, and that offset
      // covers only acknowledged records. A session that began earlier would send the
      // unacknowledged records again, which exactly-once delivery does not allow.
      if (isAttemptDue() && lastReceipt.isAcknowledged()) {
        connect();
      } else {
        ticker.sleep(50);
      }
      return;
    } else if (!services.lock().isHeld()) {
      LOG.info("Reconnecting to {}. The task has lost the reader's lock", config.address());
      abort();
      return;
    }
    List<SourceRecord> records;
    try {
      records = current.poll();
    } catch (SQLException | RuntimeException e) {
      retryOrFail(e);
      return;
    }
    if (!records.isEmpty()) {
      forgetFailures();
    }
    List<SourceRecord> admitted = admission.admit(records);
    lastReceipt = services.gate().add(admitted);
    if (!admitted.isEmpty()
        && admitted.get(admitted.size() - 1).sourceOffset() instanceof Position last) {
      services.progress().sent = last;
    }
    try {
      current.sent(records, lastReceipt);
    } catch (SQLException | RuntimeException e) {
      retryOrFail(e);
    }
  }

  /**
   * Opens a session, unless the task has to stand by. If that fails for a reason that may be
   * temporary, a later call of {@link #fillGate} tries again. Any other failure is thrown.
   */
  void connect() {
    try {
      if (!isAttemptDue()) {
        return;
      } else if (!services.lock().acquire()) {
        standBy();
        return;
      }
      isStandby = false;
      services.progress().isTakingOver &= services.lock().hasStoodBy();
      SlotSession opened = opener.open();
      session = opened;
      opened.start();
      services.progress().sessions.increment();
    } catch (SQLException | RuntimeException e) {
      retryOrFail(e);
    } catch (InterruptedException e) {
      retryOrFail(new RetriableException("Interrupted while connecting", e));
      Thread.currentThread().interrupt();
    }
  }

  private boolean isAttemptDue() {
    return ticker.nanos() - nextAttempt >= 0;
  }

  private void standBy() {
    if (!isStandby) {
      LOG.info("Standing by, because the other task reads slot [{}]", config.slot());
    }
    isStandby = true;
    services.progress().isTakingOver = true;
    services.progress().run.yielded();
    forgetFailures();
    nextAttempt = ticker.nanos() + STANDBY_INTERVAL.toNanos();
  }

  private void forgetFailures() {
    backoff = FIRST_BACKOFF;
    blockedSince = null;
    lastFailure = "";
  }

  private void abort() {
    SlotSession failed = session;
    session = null;
    if (failed != null) {
      failed.abort();
    }
  }

  private void retryOrFail(Exception failure) {
    boolean repeatsEvents = session instanceof OneTableSession || config.isOneTable();
    abort();
    ConnectException error = describe(failure);
    Duration wait = backoff.compareTo(config.maxBackoff()) < 0 ? backoff : config.maxBackoff();
    boolean isOwnDefect =
        !repeatsEvents
            && !(failure instanceof ConnectException)
            && Failures.sqlCause(failure).isEmpty();
    boolean isTransient = Failures.isTransient(failure);
    if (Failures.isInUse(failure) && wait.compareTo(IN_USE_BACKOFF) > 0) {
      wait = IN_USE_BACKOFF;
    }
    if (isTransient || isOwnDefect) {
      blockedSince = null;
      backoff = wait.multipliedBy(2);
    } else if (error instanceof Problem.Blocked && !hasBeenBlockedTooLong()) {
      wait = FIRST_BACKOFF.multipliedBy(2);
    } else {
      throw error;
    }
    String message = String.valueOf(error.getMessage());
    if (services.progress().isTakingOver && Failures.isInUse(failure) && lastFailure.isEmpty()) {
      LOG.info("Waiting for PostgreSQL to end the previous reader of slot [{}]", config.slot());
      lastFailure = message;
    } else if (!message.equals(lastFailure)) {
      Throwable unexplained = isTransient || error instanceof Problem.Blocked ? null : failure;
      LOG.warn("Reconnecting to %s. %s".formatted(config.address(), message), unexplained);
      lastFailure = message;
    }
    nextAttempt = ticker.nanos() + wait.toNanos();
  }

  /**
   * Whether the relay has been blocked for long enough to fail the task. The relay is blocked while
   * its checks of the database find a problem that an operator has to fix, such as a missing
   * privilege.
   *
   * <p>The task does not fail at once, for two reasons. First, an operator may be in the middle of
   * a repair. Second, {@link RecoveryWatch} needs time to see the problem. That class runs the same
   * checks periodically in the connector, and restarts the task after it has seen the checks fail
   * and then pass. If the task failed on a problem that was too brief for {@code RecoveryWatch} to
   * see, the task would not be restarted.
   */
  private boolean hasBeenBlockedTooLong() {
    if (blockedSince == null) {
      blockedSince = ticker.nanos();
    }
    return ticker.nanos() - blockedSince
        > config.heartbeatInterval().multipliedBy(2).plusSeconds(1).toNanos();
  }

  private ConnectException describe(Exception failure) {
    return Failures.sqlCause(failure)
        .<ConnectException>map(sql -> new Problem.Blocked(Problem.of(sql, config)))
        .orElseGet(() ->
            failure instanceof ConnectException own
                ? own
                : new ConnectException("Cannot relay the outbox", failure));
  }

  /**
   * Lets the session confirm the stored offset to the slot. Call it, from any thread, when Connect
   * has stored offsets.
   */
  void commit() {
    SlotSession current = session;
    if (current != null) {
      current.commit();
    }
  }

  Observation.Parking parkingOf(SourceRecord record) {
    SlotSession current = session;
    return current == null ? Observation.Parking.FINAL : current.parkingOf(record);
  }

  /**
   * Parks a record that has caused the task to fail, so that the restarted task can continue past
   * it. To <i>park</i> a record is to list its event in the table {@code outbox_held} for a later
   * retry. If no session is open, the record cannot be parked, and the restarted task fails on the
   * same record again.
   */
  void park(SourceRecord record, Culprit culprit) {
    SlotSession current = session;
    if (current != null) {
      current.park(record, culprit);
    }
  }

  void close() {
    SlotSession current = session;
    session = null;
    if (current != null) {
      current.close();
    }
  }
}
