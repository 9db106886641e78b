package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;

/** Commits the payloads 1, 2, 3 and so on, and measures how long they wait for a task. */
final class SteadyWriter implements AutoCloseable {

  /** The payloads from this number on are the test's own. */
  static final int OTHERS = 100_000;

  private static final Duration PACE = Duration.ofMillis(50);
  private static final Duration MAX_WAIT = Duration.ofSeconds(30);
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final List<Long> commitNanos = new CopyOnWriteArrayList<>();
  private final FutureTask<Void> writing;
  private volatile boolean isStopped;
  private int delivered;
  private long longestWaitNanos;

  SteadyWriter(CdcDatabase database) {
    writing = new FutureTask<>(() -> write(database));
    new Thread(writing, "steady-writer").start();
  }

  private Void write(CdcDatabase database) throws Exception {
    try (Connection connection = database.connect()) {
      for (int n = 1; !isStopped; n++) {
        CdcDatabase.run(connection, "SELECT outbox_write('order', 'w', 'E', '%d')".formatted(n));
        commitNanos.add(System.nanoTime());
        LockSupport.parkNanos(PACE.toNanos());
      }
    }
    return null;
  }

  int written() {
    return commitNanos.size();
  }

  /** Polls the task until the condition holds, and fails if an event waits for too long. */
  void pollUntil(DrivenCdcTask task, Callable<Boolean> condition) throws Exception {
    task.pollUntil(
        TIMEOUT,
        () -> {
          if (delivered < written()) {
            long waited = System.nanoTime() - commitNanos.get(delivered);
            longestWaitNanos = Math.max(longestWaitNanos, waited);
            assertThat(longestWait())
                .as("the wait of event %d", delivered + 1)
                .isLessThan(MAX_WAIT);
          }
          delivered = ownPayloads(task).stream().reduce(delivered, Math::max);
          return condition.call();
        });
  }

  /** Polls the task until it has sent an event that is not written yet. */
  void awaitNext(DrivenCdcTask task) throws Exception {
    int next = written() + 2;
    pollUntil(task, () -> delivered >= next);
  }

  /** Leaves the events so far out of the measurement. */
  void excuseWaits() {
    delivered = written();
  }

  /**
   * Waits until the slot supplies the events, stops writing, and checks that the task has sent each
   * event from a given one on once, and in order.
   */
  void assertStreamingResumes(CdcDatabase database, DrivenCdcTask task, int first)
      throws Exception {
    pollUntil(task, () -> database.status("problem") == null && !database.senders().isEmpty());
    int earlier = task.events.size();
    pollUntil(task, () -> task.events.stream().skip(earlier).anyMatch(DrivenCdcTask::isStreamed));
    awaitNext(task);
    close();
    pollUntil(task, () -> database.pending().isEmpty());
    task.await(0);
    System.out.println("The longest wait was " + longestWait());
    assertThat(ownPayloads(task)).isEqualTo(range(first, written()));
  }

  private Duration longestWait() {
    return Duration.ofNanos(longestWaitNanos);
  }

  private static List<Integer> ownPayloads(DrivenCdcTask task) {
    return task.payloads.stream().filter(payload -> payload < OTHERS).toList();
  }

  @Override
  public void close() {
    isStopped = true;
    assertThat(writing).succeedsWithin(DrivenCdcTask.TIMEOUT);
  }
}
