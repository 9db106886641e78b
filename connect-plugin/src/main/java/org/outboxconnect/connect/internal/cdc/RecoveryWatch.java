package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.JdbcDriver;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.postgres.CdcConnection;
import org.outboxconnect.connect.internal.cdc.postgres.DatabaseCheck;
import org.outboxconnect.connect.internal.cdc.postgres.Failures;
import org.outboxconnect.connect.internal.cdc.postgres.OneTableCheck;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restarts a failed CDC task once the problem in the database is fixed or has changed. Connect
 * itself never restarts a failed task, and never updates the error in the task's status.
 *
 * <p>A CDC task checks the database regularly, and fails if those checks keep failing. This class
 * runs the same checks in the connector, which keeps running after its task has failed. If the
 * checks have failed and then pass again, this class restarts the task, so that delivery resumes.
 * If they fail for a different reason than before, it also restarts the task, so that the task's
 * status shows the current error.
 *
 * <p>This class runs the checks once per heartbeat interval, and a task fails only after its checks
 * have failed for two intervals. This class therefore sees every problem that lasts long enough to
 * fail the task.
 *
 * <p>After a password change, the running connector still has the old password, so this class
 * cannot log in to run the checks. It then watches the task's offset instead, and restarts the task
 * if that offset stops changing. The restart helps because a new task gets the current password
 * from its config provider.
 *
 * <p>If the connector logs in with a token, this class handles a rejected token like an outdated
 * password. A restart can help here too, because the authentication plugin may need a new secret
 * from a config provider.
 */
public final class RecoveryWatch implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(RecoveryWatch.class);

  /**
   * The number of checks between two reads of the task's offset. This class reads the offset only
   * while its logins are rejected. With the default heartbeat and offset commit intervals, Connect
   * commits a new offset for a working task twice between two reads. If two consecutive reads find
   * the same offset, the task has therefore stalled.
   */
  private static final int CHECKS_PER_OFFSET = 30;

  /** Restarts the task. */
  public interface Restart {
    /**
     * Requests the restart, and returns without waiting for the task.
     *
     * @param isRecovered whether the checks pass, so that the new task is expected to work
     */
    void run(boolean isRecovered);
  }

  private final CdcConfig config;
  private final OffsetStorageReader offsets;
  private final Restart restartTask;
  private final ScheduledExecutorService thread;
  private @Nullable CdcConnection database;
  private @Nullable Problem blockedBy;
  private @Nullable GapNotes notes;
  private int rejectedLogins;
  private @Nullable Map<String, Object> lastOffset;

  private RecoveryWatch(CdcConfig config, OffsetStorageReader offsets, Restart restartTask) {
    this.offsets = offsets;
    this.config = config;
    this.restartTask = restartTask;
    this.thread =
        Executors.newSingleThreadScheduledExecutor(
            Daemons.named("outbox-recovery-watch-" + config.slot()));
  }

  /**
   * Starts a watch, which checks the database once per heartbeat interval until the watch is
   * closed.
   */
  public static RecoveryWatch start(
      CdcConfig config, OffsetStorageReader offsets, Restart restartTask) {
    RecoveryWatch watch = new RecoveryWatch(config, offsets, restartTask);
    long interval = config.heartbeatInterval().toMillis();
    var unused =
        watch.thread.scheduleWithFixedDelay(
            Daemons.repeatable(watch::check), 0, interval, TimeUnit.MILLISECONDS);
    return watch;
  }

  private void check() {
    boolean isTokenRejected = false; // A rejected login token is handled like an outdated password.
    try {
      if (database == null) {
        database = CdcConnection.open(config);
      }
      CdcConnection connection = database;
      if (config.isOneTable()) {
        update(OneTableCheck.of(connection, config));
      } else {
        Optional<DatabaseCheck> checked =
            connection.unlessLocked(() -> DatabaseCheck.of(connection, config));
        checked.ifPresent(found -> update(found.problems.stream().findFirst().orElse(null)));
      }
    } catch (SQLException | RuntimeException e) {
      LOG.debug("Cannot check {}", config.address(), e);
      isTokenRejected = e instanceof JdbcDriver.RejectedToken;
      if (!Failures.isTransient(e)) {
        Failures.sqlCause(e).map(sql -> Problem.of(sql, config)).ifPresent(this::update);
      }
      disconnect();
    }
    if (isTokenRejected || (blockedBy != null && blockedBy.key().equals(CdcConfig.PASSWORD))) {
      restartIfStalled();
    } else {
      rejectedLogins = 0;
    }
  }

  private void restartIfStalled() {
    if (rejectedLogins++ % CHECKS_PER_OFFSET != 0) {
      return;
    }
    try {
      Map<String, Object> offset = offsets.offset(config.sourcePartition());
      if (rejectedLogins > 1 && Objects.equals(offset, lastOffset)) {
        LOG.warn(
            "The connector cannot log in, and the task of slot [{}] makes no progress. Restarting the task. [Hint: after changing the credentials, restart the connector too]",
            config.slot());
        restartTask.run(false);
      }
      lastOffset = offset;
    } catch (RuntimeException e) {
      LOG.debug("Cannot check the progress of slot [{}]", config.slot(), e);
    }
  }

  /**
   * Also restarts the task after the repair has replaced the slot. The old slot may have passed the
   * checks, although it could not be decoded.
   */
  private void update(OneTableCheck checked) {
    GapNotes earlier = notes;
    notes = checked.notes();
    if (blockedBy == null
        && earlier != null
        && !Objects.equals(earlier.replacedSlotAt(), checked.notes().replacedSlotAt())) {
      LOG.info("Slot [{}] has been replaced. Restarting the task", config.slot());
      restartTask.run(checked.blocker().isEmpty());
    }
    update(checked.blocker().orElse(null));
  }

  private void update(@Nullable Problem problem) {
    if (blockedBy != null && !blockedBy.equals(problem)) {
      LOG.info("The result of checking slot [{}] has changed. Restarting the task", config.slot());
      restartTask.run(problem == null);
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
