package org.outboxconnect.client.consumer;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.outboxconnect.stack.process.Wait;

/** A consumer on a thread of its own. */
final class RunningConsumer implements AutoCloseable {

  private final InboxConsumer consumer;
  private final CompletableFuture<Void> end = new CompletableFuture<>();
  private final Thread thread;

  private RunningConsumer(InboxConsumer consumer) {
    this.consumer = consumer;
    this.thread = new Thread(this::run, "running-consumer");
  }

  static RunningConsumer start(InboxConsumer consumer) {
    RunningConsumer running = new RunningConsumer(consumer);
    running.thread.start();
    return running;
  }

  /** The same, for a handler that has to know its consumer. */
  static RunningConsumer start(InboxConsumer consumer, AtomicReference<InboxConsumer> known) {
    known.set(consumer);
    return start(consumer);
  }

  private void run() {
    try {
      consumer.run();
      end.complete(null);
    } catch (Throwable failure) {
      end.completeExceptionally(failure);
    }
  }

  InboxConsumer consumer() {
    return consumer;
  }

  void interrupt() {
    thread.interrupt();
  }

  void requireNotFailed() {
    if (end.isCompletedExceptionally()) {
      throw new AssertionError("the consumer has failed", failure());
    }
  }

  /** Waits for the end of run(), and returns what it threw, or null. */
  Throwable failure() {
    try {
      end.get(40, TimeUnit.SECONDS);
      return null;
    } catch (ExecutionException e) {
      return e.getCause();
    } catch (Exception e) {
      throw new AssertionError("run() has not ended", e);
    }
  }

  /** Ends it; the thread is gone when this returns. */
  @Override
  public void close() {
    consumer.close();
    Wait.require("the end of the consumer", Duration.ofSeconds(60), () -> !thread.isAlive());
  }
}
