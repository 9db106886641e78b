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
 * Marks events as published in the outbox table after Kafka has acknowledged them. A polling task
 * normally does that during each poll. This class does it on a background thread while Connect does
 * not poll the task, which happens when the task is paused or its producer is blocked.
 *
 * <p>If marking fails, this class only remembers the failure. The task's next poll rethrows the
 * failure and closes the database session. The session must not be closed earlier. The polling
 * tasks divide the aggregates among themselves in groups, called buckets, and a task owns its
 * buckets only while its session is open. After an early close, another task could take over the
 * buckets while Connect is still sending their records.
 *
 * <p>After {@link #start}, callers must synchronize on the {@code taskLock} that was given to the
 * constructor.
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
