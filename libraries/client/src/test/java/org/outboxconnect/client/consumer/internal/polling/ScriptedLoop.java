package org.outboxconnect.client.consumer.internal.polling;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;

/** The real loop on a real consumer, with group events that a broker cannot give on demand. */
public final class ScriptedLoop implements AutoCloseable {

  private final Queue<java.util.function.Consumer<KafkaConsumer<?, ?>>> script =
      new ConcurrentLinkedQueue<>();
  private final AtomicInteger pollsWithRecords = new AtomicInteger();
  private final AtomicInteger positionTimeouts = new AtomicInteger();
  private final AtomicInteger seeks = new AtomicInteger();
  private final List<String> commits = new CopyOnWriteArrayList<>();
  private final Stop closing = new Stop();
  private final CompletableFuture<Void> ended;
  private volatile PollLoop loop;
  private volatile boolean positionsTimeOut;

  public ScriptedLoop(Settings settings) {
    ended = CompletableFuture.runAsync(() -> run(settings), task -> new Thread(task).start());
  }

  private void run(Settings settings) {
    ByteArrayDeserializer bytes = new ByteArrayDeserializer();
    try (Worker worker = new Worker(settings);
        TopicIdentities identities = new TopicIdentities(settings);
        KafkaConsumer<byte[], byte[]> consumer =
            new KafkaConsumer<>(settings.kafka().consumer(), bytes, bytes) {
              @Override
              public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
                for (var step = script.poll(); step != null; step = script.poll()) {
                  step.accept(this);
                }
                ConsumerRecords<byte[], byte[]> records = super.poll(timeout);
                pollsWithRecords.addAndGet(records.isEmpty() ? 0 : 1);
                return records;
              }

              @Override
              public long position(TopicPartition partition) {
                return position(partition, Duration.ofMinutes(1));
              }

              @Override
              public long position(TopicPartition partition, Duration timeout) {
                if (positionsTimeOut) {
                  positionTimeouts.incrementAndGet();
                  throw new TimeoutException();
                }
                return super.position(partition, timeout);
              }

              @Override
              public void seek(TopicPartition partition, long offset) {
                seek(partition, new OffsetAndMetadata(offset));
              }

              @Override
              public void seek(TopicPartition partition, OffsetAndMetadata offset) {
                seeks.incrementAndGet();
                super.seek(partition, offset);
              }

              @Override
              public void commitSync(
                  Map<TopicPartition, OffsetAndMetadata> offsets, Duration timeout) {
                super.commitSync(offsets, timeout);
                offsets.forEach((partition, offset) -> commits.add(partition + " " + offset));
              }
            }) {
      loop = new PollLoop(settings, consumer, identities, worker, closing);
      loop.run();
      loop.shutDown();
    }
  }

  /**
   * Reports all partitions as lost, while the consumer still returns their records. Kafka 4.2 does
   * that under the consumer protocol, until its network thread has cleared the assignment.
   */
  public void losePartitionsButKeepFetching() {
    inNextPoll(consumer -> {
      loop.onPartitionsLost(consumer.assignment());
      consumer.resume(consumer.assignment());
      pollsWithRecords.set(0);
    });
  }

  /** Makes every request for a position time out, as while a partition has no leader. */
  public void letPositionsTimeOut() {
    positionsTimeOut = true;
  }

  public int positionTimeouts() {
    return positionTimeouts.get();
  }

  /** How often the loop has sought an offset, which discards the partition's fetched records. */
  public int seeks() {
    return seeks.get();
  }

  /** Each committed offset, with its partition and metadata. */
  public List<String> commits() {
    return commits;
  }

  /** Starts a real rebalance. */
  public void rebalance() {
    inNextPoll(KafkaConsumer::enforceRebalance);
  }

  private void inNextPoll(java.util.function.Consumer<KafkaConsumer<?, ?>> step) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    script.add(step.andThen(consumer -> done.complete(null)));
    CompletableFuture.anyOf(done, ended).join();
  }

  /** How many polls have returned records since the partitions were lost. */
  public int pollsWithRecords() {
    return pollsWithRecords.get();
  }

  @Override
  public void close() {
    closing.request();
    ended.join();
  }
}
