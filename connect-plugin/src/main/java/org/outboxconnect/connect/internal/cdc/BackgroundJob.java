package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Daemons;

/**
 * Runs work on a separate thread, so that the work does not delay events. If the work fails, this
 * class keeps the exception, and the task's thread gets it from {@link #throwIfFailed}.
 */
final class BackgroundJob implements AutoCloseable {

  interface Work {
    void run() throws SQLException, InterruptedException;
  }

  private final ExecutorService thread;
  private volatile @Nullable Exception failure;
  private volatile boolean isClosed;

  BackgroundJob(ExecutorService thread) {
    this.thread = thread;
  }

  /**
   * Creates an executor with one thread and room for one waiting request. A newer request replaces
   * the waiting request.
   */
  static ExecutorService newThread(String name) {
    return new ThreadPoolExecutor(
        1,
        1,
        0,
        TimeUnit.SECONDS,
        new ArrayBlockingQueue<>(1),
        Daemons.named(name),
        new ThreadPoolExecutor.DiscardOldestPolicy());
  }

  /**
   * Queues the given work, which runs as soon as the thread is free. If an earlier request is still
   * waiting in the queue, that request is discarded.
   */
  void request(Work work) {
    thread.execute(() -> {
      try {
        if (failure == null && !isClosed) {
          work.run();
        }
      } catch (SQLException | RuntimeException e) {
        failure = e;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
  }

  void throwIfFailed() throws SQLException {
    if (failure instanceof SQLException sql) {
      throw sql;
    } else if (failure instanceof RuntimeException unchecked) {
      throw unchecked;
    }
  }

  /** Cancels waiting work and ends the thread, without waiting for the work in progress. */
  @Override
  public void close() {
    isClosed = true;
    thread.shutdown();
  }
}
