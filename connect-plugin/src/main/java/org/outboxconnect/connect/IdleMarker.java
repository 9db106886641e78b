package org.outboxconnect.connect;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.kafka.connect.errors.ConnectException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.relay.internal.engine.Engine;
import org.outboxconnect.relay.store.StoreException;

/**
 * Marks acknowledged events as published while Connect does not poll, which happens when the task
 * is paused or its producer is blocked.
 *
 * <p>If marking fails, this class keeps the failure for the next poll, which closes the database
 * session. The task owns its buckets only while that session is open, so closing the session
 * earlier would release the task's buckets while Connect may still be sending their records.
 *
 * <p>After {@link #start}, callers must hold the task's lock.
 */
final class IdleMarker {

  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(Daemons.named("outbox-polling-idle-marker"));
  private final AtomicBoolean wasPolled = new AtomicBoolean();
  private final Object taskLock;
  private final Consumer<Throwable> onFailure;
  private @Nullable Engine engine;
  private @Nullable Throwable failure;

  IdleMarker(Object taskLock, Consumer<Throwable> onFailure) {
    this.taskLock = taskLock;
    this.onFailure = onFailure;
  }

  void start() {
    var unused =
        thread.scheduleWithFixedDelay(Daemons.repeatable(this::markIfIdle), 1, 1, TimeUnit.SECONDS);
  }

  /**
   * Switches to another {@link Engine}, the polling loop of one database session, and forgets a
   * failure of the previous engine.
   */
  void use(@Nullable Engine next) {
    engine = next;
    failure = null;
  }

  void onPoll() {
    wasPolled.set(true);
  }

  private void markIfIdle() {
    if (wasPolled.getAndSet(false)) {
      return;
    }
    synchronized (taskLock) {
      if (engine == null || failure != null) {
        return;
      }
      try {
        engine.markAcknowledged();
      } catch (StoreException | RuntimeException | Error e) {
        failure = e;
        onFailure.accept(e);
      }
    }
  }

  boolean hasFailed() {
    return failure != null;
  }

  void rethrowFailure() throws StoreException {
    if (failure instanceof StoreException e) {
      throw e;
    } else if (failure != null) {
      throw new ConnectException("Cannot mark events as published", failure);
    }
  }

  void stop() {
    thread.shutdown();
  }
}
