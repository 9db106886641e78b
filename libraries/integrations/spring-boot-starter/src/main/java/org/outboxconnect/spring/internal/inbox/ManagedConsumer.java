package org.outboxconnect.spring.internal.inbox;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.outboxconnect.client.consumer.ConsumerState;

/**
 * Starts and stops the consumer threads of one {@link Subscription}. A stopped instance can be
 * started again.
 */
final class ManagedConsumer {

  private final Subscription subscription;
  private final Supplier<List<ConsumerThread>> newThreads;
  private volatile List<ConsumerThread> threads = List.of();

  ManagedConsumer(Subscription subscription, Supplier<List<ConsumerThread>> newThreads) {
    this.subscription = subscription;
    this.newThreads = newThreads;
  }

  Subscription subscription() {
    return subscription;
  }

  synchronized void start() {
    if (!isStarted()) {
      List<ConsumerThread> created = newThreads.get();
      created.forEach(ConsumerThread::start);
      threads = created;
    }
  }

  boolean isStarted() {
    return !threads.isEmpty();
  }

  ConsumerState state() {
    return threads.stream()
        .map(ConsumerThread::state)
        .reduce(ConsumerState.IDLE, ConsumerState::merge);
  }

  boolean hasFailed() {
    return !threads.stream().allMatch(ConsumerThread::isAlive);
  }

  /**
   * Stops all threads at the same time. The returned future completes when all their consumers have
   * left the Kafka consumer group.
   */
  synchronized CompletableFuture<Void> stop() {
    List<ConsumerThread> stopping = threads;
    threads = List.of();
    return CompletableFuture.allOf(
        stopping.stream()
            .map(thread ->
                CompletableFuture.runAsync(
                    thread::stop, task -> new Thread(task, "inbox-stop").start()))
            .toArray(CompletableFuture<?>[]::new));
  }
}
