package org.outboxconnect.client.consumer;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** One stay of a consumer in its group, up to an orderly end. For one thread. */
final class ConsumerRun {

  private static final Logger LOG = System.getLogger(ConsumerRun.class.getName());
  private static final Duration LOOK_FOR_TOPIC = Duration.ofSeconds(30);

  private final Settings settings;
  private final Worker worker;
  private final Stop closing;

  ConsumerRun(Settings settings, Worker worker, Stop closing) {
    this.settings = settings;
    this.worker = worker;
    this.closing = closing;
  }

  /**
   * Returns when the group was left, because that was asked for or the thread was interrupted.
   *
   * @return whether it was interrupted; its flag is cleared, so that the end is orderly
   */
  boolean untilClosed() {
    try (Consumer<byte[], byte[]> consumer =
            new KafkaConsumer<>(
                settings.kafka().consumer(),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
        TopicIdentities identities = new TopicIdentities(settings)) {
      Bookmarks bookmarks = new Bookmarks(settings.name(), consumer, identities);
      return poll(consumer, new PollLoop(settings, consumer, bookmarks, worker, closing));
    }
  }

  private boolean poll(Consumer<byte[], byte[]> consumer, PollLoop loop) {
    boolean interrupted = false;
    try {
      requireDeadLetterTopic(consumer);
      LOG.log(Level.INFO, "Inbox consumer [{0}] reads {1}", settings.name(), settings.topics());
      loop.run();
    } catch (Stopped asked) {
      LOG.log(Level.DEBUG, "Asked to end while waiting");
    } catch (InterruptException e) {
      interrupted = true;
    } catch (RuntimeException failure) {
      endAfter(failure, loop);
      throw failure;
    }
    interrupted |= Thread.interrupted();
    loop.end();
    LOG.log(Level.INFO, "Inbox consumer [{0}] ends", settings.name());
    return interrupted;
  }

  private static void endAfter(RuntimeException failure, PollLoop loop) {
    try {
      loop.end();
    } catch (RuntimeException e) {
      if (!e.equals(failure)) { // Kafka throws one instance for all errors of a kind
        failure.addSuppressed(e);
      }
    }
  }

  /** Now rather than in the night in which the first record has to go there. */
  private void requireDeadLetterTopic(Consumer<byte[], byte[]> consumer) {
    List<PartitionInfo> partitions =
        consumer.partitionsFor(settings.deadLetterTopic(), LOOK_FOR_TOPIC);
    if (partitions == null || partitions.isEmpty()) {
      throw new InboxConsumerException(
          ("Dead-letter topic [%s] of consumer [%s] doesn't exist. [Hint: create it, with a"
                  + " retention that leaves time to redrive, or name another one with"
                  + " deadLetterTopic(…)]")
              .formatted(settings.deadLetterTopic(), settings.name()),
          null);
    }
  }
}
