package org.outboxconnect.monitor.internal.canary;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.outboxconnect.monitor.internal.config.CanaryConfig;

/**
 * Reads the new records of a topic in a daemon thread, and passes them to {@link Arrivals}, which
 * looks for canary messages. A canary message is a logical decoding message that the monitor writes
 * to the WAL, to measure how long the delivery to Kafka takes.
 *
 * <p>The Kafka consumer belongs to no consumer group and commits nothing. This is the only class
 * that needs {@code kafka-clients}, and the monitor does not load this class if that library is
 * missing.
 */
record KafkaArrivals(CanaryConfig.Kafka config, Arrivals arrivals) implements Runnable {

  private static final Duration POLL = Duration.ofSeconds(1);
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  @Override
  public void run() {
    while (!arrivals.isClosed(Duration.ZERO)) {
      try (Consumer<byte[], byte[]> consumer = consumer()) {
        read(consumer);
      } catch (IOException | RuntimeException failure) {
        // Report the failure. The loop then retries, because the next attempt may succeed.
        arrivals.cannotRead(describe(failure));
      } catch (LinkageError incomplete) {
        // A class that the Kafka client needs is missing. Report the error, because an uncaught
        // error would end this thread silently.
        arrivals.cannotRead(
            "class %s is missing. %s".formatted(incomplete.getMessage(), Arrivals.HINT));
      }
      if (arrivals.isClosed(PATIENCE)) {
        return;
      }
    }
  }

  /**
   * Creates a Kafka consumer. It rereads the settings each time, because a password in them may
   * have changed.
   */
  private Consumer<byte[], byte[]> consumer() throws IOException {
    Properties properties = new Properties();
    try (Reader file = Files.newBufferedReader(config.propertiesFile())) {
      properties.load(file);
    } catch (IllegalArgumentException malformed) {
      throw new IOException("the properties file is malformed", malformed);
    }
    properties.remove(ConsumerConfig.GROUP_ID_CONFIG);
    properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, "false");
    properties.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, "false");
    properties.putIfAbsent(ConsumerConfig.CLIENT_ID_CONFIG, "outbox-replication-slot-monitor");
    return new KafkaConsumer<>(
        properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  private void read(Consumer<byte[], byte[]> consumer) throws IOException {
    List<TopicPartition> partitions =
        consumer.partitionsFor(config.topic(), PATIENCE).stream()
            .map(partition -> new TopicPartition(partition.topic(), partition.partition()))
            .toList();
    if (partitions.isEmpty()) {
      throw new IOException("topic [%s] does not exist yet".formatted(config.topic()));
    }
    consumer.assign(partitions);
    consumer.seekToEnd(partitions);
    // seekToEnd takes effect only when an offset is first needed. Calling position() makes the
    // consumer look up the end offsets at once, and throws an exception if the lookup fails.
    partitions.forEach(partition -> consumer.position(partition, PATIENCE));
    arrivals.connected();
    while (!arrivals.isClosed(Duration.ZERO)) {
      consumer.poll(POLL).forEach(this::see);
    }
  }

  private void see(ConsumerRecord<byte[], byte[]> message) {
    if (message.value() != null) {
      arrivals.see(message.value());
    }
  }

  /**
   * Returns the message of an {@link IOException}, and only the class name of any other exception.
   * The message of an exception from the Kafka client is not shown, because it can contain the
   * consumer's settings.
   */
  private static String describe(Exception failure) {
    return failure instanceof IOException && failure.getMessage() != null
        ? failure.getMessage()
        : failure.getClass().getSimpleName();
  }
}
