package org.outboxconnect.connect.internal.delivery.trial;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.contract.internal.connector.ConnectorModel;

/**
 * Owns a {@link ChainCopy} and the thread that calls it. The copy is a second instance of the
 * connector's SMTs and converters, on which records are tried without being sent. Connect calls the
 * connector's real SMTs on a single thread, so this class does the same with the copy. The caller
 * must submit only one job at a time.
 */
final class ProbeThread {

  private final ChainCopy copy;
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Daemons.named("outbox-diagnosis"));
  private volatile Future<?> lastJob = CompletableFuture.completedFuture(null);

  ProbeThread(ConnectorModel connector) {
    this.copy = new ChainCopy(connector);
  }

  /**
   * Runs a job, and waits at most {@code maxMillis} for it to finish. A job that hangs keeps the
   * thread busy.
   */
  void runAndWait(Consumer<ChainCopy> job, long maxMillis) {
    try {
      Future<?> running = thread.submit(() -> job.accept(copy));
      lastJob = running;
      running.get(maxMillis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | RejectedExecutionException | TimeoutException reportedByTheJob) {
      // Ignore the exception. A caller that needs a result gives the job a variable that holds a
      // default result, and the job updates that variable as it proceeds. If the job fails, is
      // rejected or times out, the caller uses the variable's latest value.
    }
  }

  boolean isBusy() {
    return !lastJob.isDone();
  }

  /**
   * Closes the copy and ends the thread.
   *
   * <p>If a job is still hanging, this method leaves the copy open. A call of the copy's {@code
   * close} would have to wait behind that job, so it could run much later, when the connector's
   * next task has already started. The call could then release resources that the new task's SMTs
   * also use.
   */
  void close(long maxMillis) {
    if (!isBusy()) {
      runAndWait(ChainCopy::close, maxMillis);
    }
    thread.shutdownNow();
  }
}
