package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restarts the task when failed checks pass again or fail for another reason, because Connect never
 * restarts a failed task or updates its trace. A task fails only after its checks have failed for
 * two intervals, so this class has seen them fail.
 */
public final class RecoveryWatch implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(RecoveryWatch.class);

  private final CdcConfig config;
  private final Runnable restartTask;
  private final ScheduledExecutorService thread;
  private @Nullable Database database;
  private @Nullable Problem blockedBy;

  private RecoveryWatch(CdcConfig config, Runnable restartTask) {
    this.config = config;
    this.restartTask = restartTask;
    this.thread =
        Executors.newSingleThreadScheduledExecutor(
            work -> {
              Thread watch = new Thread(work, "outbox-recovery-watch-" + config.slot());
              watch.setDaemon(true);
              return watch;
            });
  }

  /** Checks once per heartbeat interval until it is closed. */
  public static RecoveryWatch start(CdcConfig config, Runnable restartTask) {
    RecoveryWatch watch = new RecoveryWatch(config, restartTask);
    long interval = config.heartbeatInterval().toMillis();
    var unused =
        watch.thread.scheduleWithFixedDelay(watch::check, 0, interval, TimeUnit.MILLISECONDS);
    return watch;
  }

  private void check() {
    try {
      if (database == null) {
        database = Database.open(config);
      }
      update(Findings.of(database, config).problems.stream().findFirst().orElse(null));
    } catch (SQLException | RuntimeException e) {
      LOG.debug("Cannot check {}", config.address(), e);
      if (!Failures.isTransient(e)) {
        Failures.sqlCause(e).map(Problem::of).ifPresent(this::update);
      }
      disconnect();
    }
  }

  private void update(@Nullable Problem problem) {
    if (blockedBy != null && !blockedBy.equals(problem)) {
      LOG.info("The result of checking slot [{}] has changed. Restarting the task", config.slot());
      restartTask.run();
    }
    blockedBy = problem;
  }

  private void disconnect() {
    if (database != null) {
      database.close();
      database = null;
    }
  }

  @Override
  public void close() {
    if (!thread.isShutdown()) {
      thread.execute(this::disconnect);
      thread.shutdown();
    }
  }
}
