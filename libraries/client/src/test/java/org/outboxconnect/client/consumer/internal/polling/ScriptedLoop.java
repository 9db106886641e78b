package org.outboxconnect.client.consumer.internal.polling;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.processing.Worker;

/** The real loop on a real consumer, with group events that a broker cannot give on demand. */
public final class ScriptedLoop implements AutoCloseable {

  private final Queue<java.util.function.Consumer<KafkaConsumer<?, ?>>> script =
      new ConcurrentLinkedQueue<>();
  private final AtomicInteger pollsWithRecords = new AtomicInteger();
  private final Stop closing = new Stop();
  private final CompletableFuture<Void> ended;
  private volatile PollLoop loop;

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
            }) {
      Offsets offsets = new Offsets(settings.name(), consumer, identities);
      loop = new PollLoop(settings, consumer, offsets, worker, closing);
      loop.run();
      loop.shutDown();
    }
  }

  /**
   * Reports all partitions as lost, while the consumer still returns their records. Kafka 4.2 does
   * that under the consumer protocol, until its network thread has cleared the assignment.
   */
  public void losePartitionsButKeepFetching() {
    inNextPoll(
        consumer -> {
          loop.onPartitionsLost(consumer.assignment());
          consumer.resume(consumer.assignment());
          pollsWithRecords.set(0);
        });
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
