package org.outboxconnect.simulation;

import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** A background thread of the task, whose work runs only when the simulation lets it. */
final class SteppedThread extends AbstractExecutorService {

  private Runnable waiting;
  private boolean isShutdown;

  @Override
  public void execute(Runnable work) {
    waiting = work;
  }

  void step() {
    Runnable work = waiting;
    waiting = null;
    if (work != null) {
      work.run();
    }
    // A future would keep a kill or a failed check to itself.
    if (work instanceof Future<?> future
        && future.state() == Future.State.FAILED
        && future.exceptionNow() instanceof Error error) {
      throw error;
    }
  }

  @Override
  public void shutdown() {
    isShutdown = true;
  }

  @Override
  public List<Runnable> shutdownNow() {
    shutdown();
    return List.of();
  }

  @Override
  public boolean isShutdown() {
    return isShutdown;
  }

  @Override
  public boolean isTerminated() {
    return isShutdown;
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) {
    return isShutdown;
  }
}
