package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.TaskMetrics;
import org.outboxconnect.smt.internal.plugin.PluginVersion;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The task of {@code OutboxCdcSource}: opens sessions, and decides whether to retry or to fail. */
public final class CdcTask extends SourceTask {

  private static final Logger LOG = LoggerFactory.getLogger(CdcTask.class);
  private static final Duration FIRST_BACKOFF = Duration.ofMillis(250);

  private final Progress progress = new Progress();

  /** The newest record that was handed over, until Connect has committed it. */
  private final AtomicReference<@Nullable SourceRecord> uncommitted = new AtomicReference<>();

  private CdcConfig config;
  private volatile @Nullable Session session;
  private Duration backoff = FIRST_BACKOFF;
  private long nextAttempt = System.nanoTime();
  private @Nullable Long blockedSince;
  private String lastFailure = "";

  /** Called by Connect. */
  public CdcTask() {}

  @Override
  public synchronized void start(Map<String, String> settings) {
    config = new CdcConfig(settings);
    List<Problem> problems = CdcValidation.settingProblems(config);
    if (!problems.isEmpty()) {
      throw new Problem.Blocked(problems.get(0));
    }
    TaskMetrics.register(progress.counters, context);
    connect();
  }

  @Override
  public synchronized List<SourceRecord> poll() throws InterruptedException {
    Session current = session;
    if (current == null) {
      // Under exactly-once, the stored offset has to include the previous session's records.
      if (System.nanoTime() - nextAttempt >= 0 && uncommitted.get() == null) {
        connect();
      } else {
        TimeUnit.MILLISECONDS.sleep(50);
      }
      return List.of();
    }
    try {
      List<SourceRecord> records = current.poll();
      if (!records.isEmpty()) {
        uncommitted.set(records.get(records.size() - 1));
        backoff = FIRST_BACKOFF;
        blockedSince = null;
        lastFailure = "";
      }
      return records;
    } catch (SQLException | RuntimeException e) {
      retryOrFail(e);
      return List.of();
    }
  }

  private void connect() {
    try {
      Session opened = new Session(config, context, progress);
      session = opened;
      opened.start();
      progress.sessions.increment();
    } catch (SQLException | RuntimeException e) {
      retryOrFail(e);
    }
  }

  private void retryOrFail(Exception failure) {
    Session failed = session;
    session = null;
    if (failed != null) {
      failed.abort(failure);
    }
    ConnectException error = describe(failure);
    Duration wait = backoff.compareTo(config.maxBackoff()) < 0 ? backoff : config.maxBackoff();
    if (Failures.isTransient(failure)) {
      blockedSince = null;
      backoff = wait.multipliedBy(2);
    } else if (error instanceof Problem.Blocked && !hasBeenBlockedTooLong()) {
      wait = FIRST_BACKOFF.multipliedBy(2);
    } else {
      throw error;
    }
    String message = String.valueOf(error.getMessage());
    if (!message.equals(lastFailure)) {
      LOG.warn("Reconnecting to {}. {}", config.address(), message);
      lastFailure = message;
    }
    nextAttempt = System.nanoTime() + wait.toNanos();
  }

  /**
   * An operator may be in the middle of a repair, and {@link RecoveryWatch} has to see the cause.
   */
  private boolean hasBeenBlockedTooLong() {
    if (blockedSince == null) {
      blockedSince = System.nanoTime();
    }
    return System.nanoTime() - blockedSince
        > config.heartbeatInterval().multipliedBy(2).plusSeconds(1).toNanos();
  }

  private static ConnectException describe(Exception failure) {
    return Failures.sqlCause(failure)
        .<ConnectException>map(sql -> new Problem.Blocked(Problem.of(sql)))
        .orElseGet(
            () ->
                failure instanceof ConnectException own
                    ? own
                    : new ConnectException("Cannot relay the outbox", failure));
  }

  @Override
  public void commitRecord(SourceRecord record, @Nullable RecordMetadata metadata) {
    if (record instanceof Flag.FlaggedRecord flagged) {
      progress.acknowledged.add(flagged.flag);
    }
    uncommitted.compareAndSet(record, null);
  }

  @Override
  public void commit() throws InterruptedException {
    Session current = session;
    if (current != null) {
      current.commit();
    }
  }

  @Override
  public synchronized void stop() {
    Session current = session;
    session = null;
    if (current != null) {
      current.close();
    }
  }

  @Override
  public String version() {
    return PluginVersion.current();
  }
}
