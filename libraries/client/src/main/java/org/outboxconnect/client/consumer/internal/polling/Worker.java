package org.outboxconnect.client.consumer.internal.polling;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.consumer.internal.deadletters.DeadLetterTopic;
import org.outboxconnect.client.consumer.internal.processing.Batch;
import org.outboxconnect.client.consumer.internal.processing.HandlerThread;
import org.outboxconnect.client.consumer.internal.processing.Processor;
import org.outboxconnect.client.consumer.internal.processing.parallel.ParallelProcessor;
import org.outboxconnect.client.consumer.internal.processing.serial.BatchProcessor;
import org.outboxconnect.client.consumer.internal.processing.transaction.ConsumerDatabase;
import org.outboxconnect.client.consumer.internal.processing.transaction.Shared;
import org.outboxconnect.client.consumer.internal.tables.ReusedOffsets;

/**
 * Processes an inbox consumer's batches on a separate thread, one batch at a time. A {@link Batch}
 * holds the records of one poll of Kafka. The worker's thread does the work in the database.
 * Another thread polls Kafka, and calls the methods of this class.
 *
 * <p>Normally, the worker's thread calls the application's handler itself. If the records of
 * different keys are processed in parallel, the threads of a pool call the handler instead. Each of
 * those threads works with a {@code Lane}, which holds the objects that it needs to process one
 * record.
 */
public final class Worker implements AutoCloseable {

  private final Stop stop = new Stop();
  private final DeadLetterTopic deadLetters;

  private final ConsumerDatabase database;
  private final Shared shared;
  private final Processor processor;
  private final ExecutorService executor;
  private volatile @Nullable Thread thread;

  /** Creates the worker. Its thread starts with the first batch. */
  public Worker(Settings settings) {
    shared = new Shared(settings);
    deadLetters = new DeadLetterTopic(settings);
    database = new ConsumerDatabase(shared, stop);
    processor =
        settings.parallelKeys() > 0
            ? new ParallelProcessor(shared, database, deadLetters)
            : new BatchProcessor(shared, database, deadLetters, stop);
    executor = Executors.newSingleThreadExecutor(task -> newThread(settings.name(), task));
  }

  private Thread newThread(String name, Runnable task) {
    Thread created = HandlerThread.daemon(task, name);
    thread = created;
    return created;
  }

  /** Starts a batch. The previous batch must have ended. */
  public void start(Batch batch) {
    stop.reset();
    executor.execute(() -> run(batch, () -> processor.process(batch)));
  }

  /**
   * Starts a batch without records that prepares the database for partitions whose log Kafka has
   * truncated at these offsets. The batch reports each prepared partition in {@link
   * Batch#truncations}. The previous batch must have ended.
   */
  public Batch truncate(Map<TopicPartition, Long> ends) {
    stop.reset();
    Batch batch = Batch.empty();
    executor.execute(() -> run(batch, () -> ends.forEach((each, end) -> vacate(batch, each, end))));
    return batch;
  }

  private void vacate(Batch batch, TopicPartition partition, long end) {
    database.execute(tables -> ReusedOffsets.vacate(tables.parked(), partition, end));
    batch.truncated(partition, end);
  }

  /**
   * Prepares to give up these partitions. From this call on, the worker does not start to process
   * any more of their records.
   *
   * <p>With parallel processing, a record can still be in progress after its batch has ended. If
   * that may be the case, this method returns an extra batch without records, for which the caller
   * can wait. The extra batch ends when no record of these partitions is in progress any more, and
   * then holds the partitions' final offsets.
   *
   * @param patience how long the extra batch waits for the records in progress. After that time,
   *     the batch ends even if those records are unfinished
   */
  public Optional<Batch> handOver(Collection<TopicPartition> partitions, Duration patience) {
    long deadline = System.nanoTime() + patience.toNanos();
    Set<TopicPartition> leaving = Set.copyOf(partitions);
    if (!processor.drain(leaving)) {
      return Optional.empty();
    }
    // Request a stop, so that the current batch does not retry a failed transaction.
    stop.request();
    Batch last = Batch.empty();
    executor.execute(() -> run(last, () -> processor.handOver(last, leaving, deadline)));
    return Optional.of(last);
  }

  /**
   * The partitions for which records from earlier batches are still being processed. This includes
   * partitions that the consumer has lost in a rebalance.
   */
  public Set<TopicPartition> busyPartitions() {
    return processor.busyPartitions();
  }

  private static void run(Batch batch, Runnable work) {
    Throwable reason = null;
    try {
      work.run();
    } catch (Stopped e) {
      // This is not a failure. The batch has recorded which records are finished, and the others
      // are polled again.
    } catch (Throwable failure) {
      reason = failure;
    } finally {
      batch.end(reason);
    }
  }

  /** Starts no more records, because the consumer is closing. Any thread may call this. */
  public void stopStarting() {
    processor.stopStarting();
  }

  /** Asks the current batch to end once its open transaction has ended. */
  public void stop() {
    stop.request();
  }

  /**
   * Cancels the SQL statements that the handler is running, and interrupts the threads that run the
   * handler.
   */
  public void interrupt() {
    // Cancel the statements before interrupting. An interrupted thread goes on to run cleanup
    // statements, and a later cancellation could cancel one of those instead.
    databases().forEach(ConsumerDatabase::cancel);
    boolean isAnyLaneBusy = false;
    for (HandlerThread lane : processor.lanes()) {
      isAnyLaneBusy |= interrupt(lane.thread());
    }
    // If a lane is busy, the handler runs on the pool's threads. The worker's thread then only
    // waits for the lanes and reports their offsets, so it is not interrupted.
    if (!isAnyLaneBusy) {
      interrupt(thread);
    }
  }

  private static boolean interrupt(@Nullable Thread busy) {
    if (busy != null) {
      busy.interrupt();
    }
    return busy != null;
  }

  /** Aborts the connections of the open transactions. */
  public void abort() {
    databases().forEach(ConsumerDatabase::abort);
  }

  /**
   * Logs the handler calls that are slow, ends the calls that have timed out, and starts the
   * retries that are due.
   */
  public void watch() {
    databases().forEach(each -> each.clock().watch(each::cancel, each::abort));
    processor.resume();
  }

  /** How long the handler's longest current call has run. Any thread may call this. */
  public Duration handlerTime() {
    return databases().map(each -> each.clock().elapsed()).max(Duration::compareTo).orElseThrow();
  }

  private Stream<ConsumerDatabase> databases() {
    return Stream.concat(
        Stream.of(database), processor.lanes().stream().map(HandlerThread::database));
  }

  /** How long a partition has to stay paused; zero if it may be read. */
  public Duration pauseOf(TopicPartition partition) {
    return processor.pauseOf(partition);
  }

  /** Whether to start a batch even if there are no records. */
  public boolean wantsBatch() {
    return processor.wantsBatch();
  }

  /**
   * The longest time for which the next poll may block; empty if the worker sets no limit. The
   * worker sets a limit only while it is still processing records of earlier batches.
   */
  public Optional<Duration> patience() {
    return processor.patience();
  }

  /**
   * Passes a partition's end offset to {@code Outages}. A partition has an <i>outage</i> while its
   * handler fails because a service is down. The end offset shows which records were already in the
   * partition during the outage, and so were delayed by it.
   */
  public void noteLogEnd(TopicPartition partition, LongSupplier end) {
    shared.outages().noteLogEnd(partition, end);
  }

  /**
   * The partitions in which the handler has failed because a service was down, and has not
   * succeeded since. {@link #noteLogEnd} has an effect only for these partitions.
   */
  public Set<TopicPartition> partitionsWithOutage() {
    return shared.outages().partitions();
  }

  /**
   * The names of the partitions that are still waiting for a service to come back. These are the
   * {@link #partitionsWithOutage} whose outage has not yet lasted for the consumer's {@code
   * maxWait}. Any thread may call this.
   */
  public Set<String> waitingPartitions() {
    return shared.outages().waiting();
  }

  /** Forgets the records, outages and pauses of partitions that are revoked or rewound. */
  public void forget(Collection<TopicPartition> partitions) {
    processor.forget(partitions);
    shared.outages().forget(partitions);
    shared.pauses().forget(partitions);
  }

  /** Whether the current thread is the worker's thread, or a pool thread that calls the handler. */
  public boolean isCurrentThread() {
    Thread current = Thread.currentThread();
    return current == thread
        || processor.lanes().stream().anyMatch(lane -> current == lane.thread());
  }

  @Override
  public void close() {
    processor.close();
    executor.shutdown();
    deadLetters.close();
  }
}
