package org.outboxconnect.client;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.FollowUps;
import org.outboxconnect.client.internal.ProducerPlugins;
import org.outboxconnect.client.internal.tracing.AgentSend;

/**
 * A Kafka producer that writes to the outbox, in the caller's transaction. A record reaches Kafka
 * if and only if that transaction commits. Consumers get the same record that {@code KafkaProducer}
 * would have sent, with a new {@code eventId} as its last header. The relay's setting {@code
 * explicit.topics} must list the record's topic.
 *
 * <p>It is thread-safe, buffers nothing, and never connects to Kafka. It needs {@code
 * kafka-clients} 3.9 or later.
 */
public final class OutboxProducer<K, V> implements Producer<K, V> {
  /**
   * The setting that decides what happens if a record already has a header {@code eventId}. With
   * {@code true}, the header is kept. With {@code false}, the header is replaced with a new ID.
   * Without the setting, the header is replaced only if it was copied from a record that the
   * sending thread is consuming, and any other header fails the send.
   */
  public static final String KEEP_EVENT_ID_CONFIG = "outbox.keep.event.id";

  private final OwnEventIds ownIds;
  private final ProducerPlugins<K, V> plugins;
  private final CurrentTransaction transaction;
  private final AtomicBoolean isClosed = new AtomicBoolean();

  /**
   * Creates a producer with the serializers and interceptors that a Kafka producer's settings name.
   * The settings that concern the brokers are ignored.
   *
   * @throws IllegalArgumentException if the settings ask for Kafka transactions or custom
   *     partitioning
   */
  public OutboxProducer(Map<String, ?> settings, CurrentTransaction transaction) {
    this(settings, null, null, transaction);
  }

  /**
   * Creates a producer with serializers that are already configured. A serializer that is null is
   * taken from the settings.
   */
  public OutboxProducer(
      Map<String, ?> settings,
      @Nullable Serializer<K> keys,
      @Nullable Serializer<V> values,
      CurrentTransaction transaction) {
    this.transaction = requireNonNull(transaction, "transaction");
    this.ownIds = new OwnEventIds(settings);
    this.plugins = new ProducerPlugins<>(settings, keys, values);
  }

  @Override
  public Future<RecordMetadata> send(ProducerRecord<K, V> record) {
    return send(record, null);
  }

  /**
   * Writes the record, and completes the future and the callback before it returns. In the
   * resulting metadata, the offset is -1. The partition is also -1, unless the record names a
   * partition. Success does not mean that the transaction will commit.
   *
   * <p>As with Kafka's producer, this method throws a serializer's exception, but reports a failed
   * write through the future and the callback. After either failure, the transaction cannot commit.
   */
  @Override
  public Future<RecordMetadata> send(ProducerRecord<K, V> given, @Nullable Callback callback) {
    return AgentSend.run(given, traced -> write(traced, callback));
  }

  private Future<RecordMetadata> write(ProducerRecord<K, V> given, @Nullable Callback callback) {
    ProducerRecord<K, V> record = given;
    byte[] key;
    byte[] value;
    try {
      if (isClosed.get()) {
        throw new IllegalStateException("Cannot send: the producer is closed");
      }
      record = plugins.intercept(given);
      key = plugins.key(record);
      value = plugins.value(record);
    } catch (RuntimeException | Error e) {
      preventCommit(e);
      plugins.acknowledge(metadata(given, -1, null, null), failure(e), given.headers());
      throw e;
    }
    long timestamp = record.timestamp() == null ? System.currentTimeMillis() : record.timestamp();
    Exception error = null;
    try {
      if (!FollowUps.drop(1)) {
        transaction.append(
            ProducedEvent.of(
                record, key, value, timestamp, transaction, ownIds.keptId(record, transaction)));
      }
    } catch (SQLException | RuntimeException e) {
      preventCommit(e);
      error = failure(e);
    } catch (StackOverflowError e) {
      preventCommit(e);
      error =
          new KafkaException(
              "The stack has overflowed, and the transaction cannot commit. A send completes at once, so sending from its future or callback is a recursion. [Hint: send in a loop]",
              e);
    } catch (Error e) {
      // Prevent the commit before rethrowing. If the send runs inside a future, the future captures
      // the Error, and the code that commits may never see it.
      preventCommit(e);
      throw e;
    }
    RecordMetadata metadata = metadata(record, timestamp, key, value);
    plugins.acknowledge(metadata, error, record.headers());
    if (callback != null) {
      try {
        callback.onCompletion(metadata, error);
      } catch (RuntimeException e) {
        ProducerPlugins.warn(callback, e);
      }
    }
    return error == null
        ? CompletableFuture.completedFuture(metadata)
        : CompletableFuture.failedFuture(error);
  }

  private void preventCommit(Throwable cause) {
    try {
      transaction.preventCommit();
    } catch (SQLException | RuntimeException e) {
      cause.addSuppressed(e);
    }
  }

  private static KafkaException failure(Throwable cause) {
    return cause instanceof KafkaException known
        ? known
        : new KafkaException(
            "The record is not sent, and if it has a transaction, that cannot commit. "
                + String.valueOf(cause.getMessage())
                    .replace(", the transaction is still usable", ""),
            cause);
  }

  private static RecordMetadata metadata(
      ProducerRecord<?, ?> record, long timestamp, byte @Nullable [] key, byte @Nullable [] value) {
    TopicPartition partition =
        new TopicPartition(record.topic(), record.partition() == null ? -1 : record.partition());
    return new RecordMetadata(
        partition,
        -1,
        0,
        timestamp,
        key == null ? -1 : key.length,
        value == null ? -1 : value.length);
  }

  /** Returns at once, without waiting for the relay. */
  @Override
  public void flush() {}

  /** Not supported. */
  @Override
  public List<PartitionInfo> partitionsFor(String topic) {
    throw notConnected();
  }

  /** Not supported. */
  @Override
  public Uuid clientInstanceId(Duration timeout) {
    throw notConnected();
  }

  private static UnsupportedOperationException notConnected() {
    return new UnsupportedOperationException(
        "OutboxProducer does not connect to Kafka. [Hint: ask an Admin client]");
  }

  /** Returns an empty map, because this producer has no metrics. */
  @Override
  public Map<MetricName, ? extends Metric> metrics() {
    return Map.of();
  }

  @Override
  public void registerMetricForSubscription(KafkaMetric metric) {}

  @Override
  public void unregisterMetricFromSubscription(KafkaMetric metric) {}

  @Override
  public void initTransactions() {
    throw noKafkaTransactions();
  }

  @Override
  public void beginTransaction() {
    throw noKafkaTransactions();
  }

  @Override
  public void sendOffsetsToTransaction(
      Map<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group) {
    throw noKafkaTransactions();
  }

  /** Not supported. This overload exists because the interface has it in Kafka 3. */
  @SuppressWarnings("DoNotCallSuggester")
  public void sendOffsetsToTransaction(
      Map<TopicPartition, OffsetAndMetadata> offsets, String group) {
    throw noKafkaTransactions();
  }

  @Override
  public void commitTransaction() {
    throw noKafkaTransactions();
  }

  @Override
  public void abortTransaction() {
    throw noKafkaTransactions();
  }

  private static IllegalStateException noKafkaTransactions() {
    return new IllegalStateException(
        "OutboxProducer has no Kafka transactions. [Hint: commit or roll back the database's]");
  }

  /** Closes the serializers and interceptors. */
  @Override
  public void close() {
    if (isClosed.compareAndSet(false, true)) {
      plugins.close();
    }
  }

  @Override
  public void close(Duration timeout) {
    close();
  }
}
