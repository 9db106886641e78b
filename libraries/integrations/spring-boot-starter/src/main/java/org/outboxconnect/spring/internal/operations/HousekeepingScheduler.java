package org.outboxconnect.spring.internal.operations;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.spring.internal.HousekeepingTask;
import org.outboxconnect.sql.SqlMigrator;
import org.springframework.context.SmartLifecycle;

/**
 * Schedules the housekeeping jobs, so that in each interval only one instance of the application
 * runs each job. An instance runs one job at a time, and uses one connection.
 *
 * <p>All instances wake at the same moments, which are the multiples of the interval since the
 * epoch. Each instance then tries to take the advisory lock of each due job. The instance that gets
 * a lock holds it for two seconds, or for half of the shortest interval if that is less. An
 * instance that wakes slightly later therefore also fails to get the lock, and skips the job. The
 * lock's holder then releases the lock and runs the job.
 *
 * <p>If the instances' clocks differ by more than two seconds, or if a long job has delayed an
 * instance, a job can run twice, which is harmless.
 */
final class HousekeepingScheduler implements SmartLifecycle {

  private static final Log LOG = LogFactory.getLog(HousekeepingScheduler.class);
  private static final long HOLD_MILLIS = 2_000;
  private static final String TRY_LOCK =
      "SELECT pg_catalog.pg_try_advisory_xact_lock(pg_catalog.hashtextextended(?, 0))";

  record Job(Duration interval, HousekeepingTask task) {
    Job {
      if (interval.compareTo(Duration.ofSeconds(1)) < 0) {
        throw new IllegalArgumentException(
            "outbox.housekeeping.interval is below one second. [Hint: give a unit, as in 1h]");
      }
    }

    long nextRunAfter(long epochMillis) {
      return epochMillis - epochMillis % interval.toMillis() + interval.toMillis();
    }
  }

  private final DataSource dataSource;
  private final List<Job> jobs;
  private final Set<String> failing = ConcurrentHashMap.newKeySet();
  private volatile @Nullable ExecutorService threads;

  HousekeepingScheduler(DataSource dataSource, List<Job> jobs) {
    this.dataSource = dataSource;
    this.jobs = jobs;
  }

  @Override
  public void start() {
    ExecutorService started =
        Executors.newSingleThreadExecutor(Daemons.named("outbox-housekeeping-1"));
    threads = started;
    if (!jobs.isEmpty()) {
      started.execute(this::loop);
    }
  }

  private void loop() {
    long hold =
        jobs.stream()
            .mapToLong(job -> job.interval().toMillis() / 2)
            .reduce(HOLD_MILLIS, Math::min);
    long previous = System.currentTimeMillis();
    try {
      while (true) {
        try {
          previous = runNext(previous, hold);
        } catch (VirtualMachineError retriedWhenNextDue) {
          previous = System.currentTimeMillis();
          Thread.sleep(hold);
        }
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Waits until at least one job is due, and runs the due jobs whose lock this instance gets.
   * Returns the time at which the wait ended.
   */
  private long runNext(long since, long holdMillis) throws InterruptedException {
    long next = jobs.stream().mapToLong(job -> job.nextRunAfter(since)).min().orElseThrow();
    Thread.sleep(Math.max(0, next - System.currentTimeMillis()));
    long now = System.currentTimeMillis();
    List<Job> due = jobs.stream().filter(job -> job.nextRunAfter(since) <= now).toList();
    for (Job job : claim(due, holdMillis)) {
      run(job.task());
    }
    return now;
  }

  private List<Job> claim(List<Job> due, long holdMillis) throws InterruptedException {
    try (Connection connection = dataSource.getConnection()) {
      // Take locks only on PostgreSQL. On other databases, every instance runs the jobs. That is
      // safe, and the instances that run them later find nothing to do.
      return SqlMigrator.supports(connection) ? due : lock(connection, due, holdMillis);
    } catch (SQLException e) {
      LOG.warn(
          "Skipped housekeeping, because the database is unavailable (SQLSTATE %s)"
              .formatted(e.getSQLState()));
    } catch (RuntimeException e) {
      // Log only the exception's class, because its message may contain the database's URL.
      LOG.warn("Skipped housekeeping, because the data source threw " + e.getClass().getName());
    }
    return List.of();
  }

  /**
   * Tries to take the advisory lock of each due job, holds the locks for {@code holdMillis}, and
   * releases them. Returns the jobs whose lock this instance got. The locks are transaction-level
   * locks, so that they also work through PgBouncer.
   */
  private static List<Job> lock(Connection connection, List<Job> due, long holdMillis)
      throws SQLException, InterruptedException {
    List<Job> claimed = new ArrayList<>();
    connection.setAutoCommit(false);
    try {
      for (Job job : due) {
        String name = "org.outboxconnect.housekeeping " + job.task().name();
        if (Queries.one(connection, TRY_LOCK, row -> row.getBoolean(1), name)) {
          claimed.add(job);
        }
      }
      Thread.sleep(claimed.isEmpty() ? 0 : holdMillis);
    } finally {
      connection.rollback();
    }
    return claimed;
  }

  /** Runs a task, and logs only the first of consecutive failures. */
  private void run(HousekeepingTask task) {
    try {
      task.run();
      failing.remove(task.name());
    } catch (Exception e) {
      if (isRunning() && failing.add(task.name())) {
        LOG.warn(
            ("Housekeeping (%s) failed, so old rows will accumulate. [Hint: see the cause. The"
                    + " application's role needs %s in this database, the owner role for a partitioned"
                    + " outbox, and UPDATE and DELETE on the table inbox to prune it. To grant them, give outboxctl install that role as both --housekeeper and --consumer;"
                    + " or set outbox.housekeeping.enabled=false and schedule it elsewhere]")
                .formatted(task.name(), Installations.role("housekeeper")),
            e);
      }
    }
  }

  @Override
  public void stop() {
    ExecutorService running = threads;
    threads = null;
    if (running != null) {
      running.shutdownNow();
    }
  }

  @Override
  public boolean isRunning() {
    return threads != null;
  }
}
