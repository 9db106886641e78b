package org.outboxconnect.client.consumer.internal.processing;

import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongSupplier;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.consumer.internal.deadletters.DeadLetterTopic;

/**
 * The thread that uses the database and calls the handler, one batch at a time. The polling thread
 * calls these methods.
 */
public final class Worker implements AutoCloseable {

  private final Stop stop = new Stop();
  private final DeadLetterTopic deadLetters;
  private final ConsumerDatabase database;
  private final Outages outages;
  private final Pauses pauses;
  private final BatchProcessor processor;
  private final ExecutorService executor;
  private volatile @Nullable Thread thread;

  /** Creates the worker. Its thread starts with the first batch. */
  public Worker(Settings settings) {
    deadLetters = new DeadLetterTopic(settings, stop);
    Shared shared = new Shared(settings);
    database = new ConsumerDatabase(shared, stop);
    outages = shared.outages();
    pauses = shared.pauses();
    processor = new BatchProcessor(shared, database, deadLetters, stop);
    executor = Executors.newSingleThreadExecutor(task -> newThread(settings.name(), task));
  }

  private Thread newThread(String name, Runnable task) {
    Thread created = new Thread(task, "inbox-" + name);
    created.setDaemon(true); // a handler that hangs must not keep the JVM alive
    thread = created;
    return created;
  }

  /** Starts a batch. The previous one must have ended. */
  public void start(Batch batch) {
    stop.reset();
    executor.execute(() -> process(batch));
  }

  private void process(Batch batch) {
    Throwable reason = null;
    try {
      processor.process(batch);
    } catch (Stopped e) {
      // The batch knows what is finished; the rest is polled again.
    } catch (Throwable failure) {
      reason = failure;
    } finally {
      batch.end(reason);
    }
  }

  /** Asks the batch to end after its open transaction. */
  public void stop() {
    stop.request();
  }

  /** Cancels the handler's statement and interrupts its thread. */
  public void interrupt() {
    database.cancel(); // first, or it could hit the cleanup that follows the interrupt
    Thread busy = thread;
    if (busy != null) {
      busy.interrupt();
    }
  }

  /** Aborts the connection of the open transaction. */
  public void abort() {
    database.abort();
  }

  /** Reports a handler that is slow, and ends one that has timed out. */
  public void watch() {
    database.clock().watch(database::cancel, database::abort);
  }

  /** How long the handler's current call has run. Any thread may call this. */
  public Duration handlerTime() {
    return database.clock().elapsed();
  }

  /** How long a partition has to stay paused before a retry; zero if it may be read. */
  public Duration pauseOf(TopicPartition partition) {
    return pauses.remaining(partition);
  }

  /** Supplies the end of a partition's log, which shows the records that an outage has delayed. */
  public void noteLogEnd(TopicPartition partition, LongSupplier end) {
    outages.noteLogEnd(partition, end);
  }

  /** The partitions that wait for a dependency. Any thread may call this. */
  public Set<String> waitingPartitions() {
    return outages.waiting();
  }

  /** Forgets the outages and pauses of partitions that are revoked or rewound. */
  public void forget(Collection<TopicPartition> partitions) {
    outages.forget(partitions);
    pauses.forget(partitions);
  }

  /** Whether the caller is the handler's thread. */
  public boolean isCurrentThread() {
    return Thread.currentThread() == thread;
  }

  @Override
  public void close() {
    executor.shutdown();
    deadLetters.close();
  }
}
