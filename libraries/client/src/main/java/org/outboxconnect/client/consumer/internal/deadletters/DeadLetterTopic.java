package org.outboxconnect.client.consumer.internal.deadletters;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.internal.DeadLetter;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.internal.RecordIds;

/**
 * Sends dead letters to the consumer's dead-letter topic. The Kafka producer is created on first
 * use. Thread-safe.
 */
public final class DeadLetterTopic implements AutoCloseable {

  /**
   * The prefix of the headers that this class adds to a dead letter. If the original record already
   * has headers with this prefix, the dead letter omits them.
   */
  static final String PREFIX = "inbox.dead.";

  private static final Logger LOG = System.getLogger(DeadLetterTopic.class.getName());

  // How long to wait for the producer to close. A short timeout is enough, because the method send
  // has already waited for the brokers' acknowledgements.
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  private final Settings settings;
  private @Nullable Producer<byte[], byte[]> producer;

  /** Creates an instance without connecting to Kafka. */
  public DeadLetterTopic(Settings settings) {
    this.settings = settings;
  }

  /**
   * Sends the records in order, retrying while the brokers are unavailable.
   *
   * @throws InboxConsumerException if the brokers reject a record
   * @throws Stopped if a stop is requested through {@code stop}; some of the records may have been
   *     sent
   */
  public void send(List<DeadLetter> letters, Stop stop) {
    for (int failures = 1; ; failures++) {
      try {
        sendOnce(letters);
        return;
      } catch (RetriableException e) {
        LOG.log(
            Level.WARNING,
            "Cannot reach dead-letter topic [{0}], retrying: {1}",
            settings.deadLetterTopic(),
            Failures.describe(e));
        stop.pause(settings.backoff().after(failures));
      }
    }
  }

  private void sendOnce(List<DeadLetter> letters) {
    try {
      List<Future<RecordMetadata>> sent =
          letters.stream().map(letter -> producer().send(recordOf(letter))).toList();
      for (Future<RecordMetadata> acknowledgement : sent) {
        acknowledgement.get();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new Stopped();
    } catch (InterruptException e) {
      throw new Stopped();
    } catch (ExecutionException | KafkaException e) {
      Throwable cause = e instanceof ExecutionException && e.getCause() != null ? e.getCause() : e;
      if (cause instanceof RetriableException retriable) {
        throw retriable;
      }
      throw new InboxConsumerException(
          ("Dead-letter topic [%s] rejected a record: %s. [Hint: grant WRITE on it, and set its"
                  + " max.message.bytes 4096 above that of the source topics]")
              .formatted(settings.deadLetterTopic(), Failures.describe(cause)),
          cause);
    }
  }

  private ProducerRecord<byte[], byte[]> recordOf(DeadLetter letter) {
    var raw = letter.record().raw();
    ProducerRecord<byte[], byte[]> copy =
        new ProducerRecord<>(
            settings.deadLetterTopic(), null, null, raw.key(), raw.value(), raw.headers());
    Headers headers = copy.headers();
    for (Header header : raw.headers()) {
      if (header.key().startsWith(PREFIX)) {
        headers.remove(header.key());
      }
    }
    add(headers, "reason", letter.reasonText());
    add(headers, "error", letter.error() == null ? "" : letter.error());
    add(headers, "consumer", settings.name());
    add(headers, "topic", raw.topic());
    add(headers, "partition", Integer.toString(raw.partition()));
    add(headers, "offset", Long.toString(raw.offset()));
    // If a record has no event ID, the consumer can derive an ID from the record's topic,
    // partition, offset and timestamp. A redrive must derive the same ID, so store the original
    // timestamp too.
    if (RecordIds.eventId(raw.headers()) == null) {
      add(headers, "timestamp", Long.toString(raw.timestamp()));
    }
    add(headers, "attempts", Integer.toString(letter.attempts()));
    add(headers, "at", Instant.now().toString());
    return copy;
  }

  private static void add(Headers headers, String name, String text) {
    headers.add(PREFIX + name, text.getBytes(UTF_8));
  }

  private synchronized Producer<byte[], byte[]> producer() {
    if (producer == null) {
      producer =
          new KafkaProducer<>(
              settings.kafka().producer(), new ByteArraySerializer(), new ByteArraySerializer());
    }
    return producer;
  }

  @Override
  public synchronized void close() {
    if (producer != null) {
      producer.close(CLOSE_TIMEOUT);
    }
  }
}
