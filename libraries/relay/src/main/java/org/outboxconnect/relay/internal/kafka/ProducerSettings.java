package org.outboxconnect.relay.internal.kafka;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.records.internal.header.Envelopes;
import org.outboxconnect.relay.internal.engine.Message;

/**
 * Creates the relay's Kafka clients from an application's producer settings. It overrides the
 * settings on which the relay's delivery and ordering guarantees depend.
 */
public final class ProducerSettings {

  /**
   * Matches the keys of the application's settings that the relay ignores. These settings would
   * change records or their partitions, or put them into transactions.
   */
  private static final String DROPPED =
      "(key|value)\\.serializer.*|partitioner\\..*|transaction.*|interceptor\\.classes";

  private static final long BUFFER_BYTES = 32L * 1024 * 1024;
  private static final int OVERHEAD_BYTES = 256 * 1024;
  private static final AtomicInteger NUMBER = new AtomicInteger();

  private final Map<String, Object> fixed;
  private final Supplier<? extends Map<String, ?>> changing;
  private final String clientId;
  private final int maxRequestBytes;
  private Map<String, Object> given = Map.of();
  private @Nullable Map<String, ?> lastAnswer;

  /**
   * Copies the settings. The settings that {@code changing} supplies, such as rotated credentials,
   * take precedence over those in {@code fixed}.
   *
   * @throws IllegalArgumentException if {@code bootstrap.servers} is missing
   */
  public ProducerSettings(
      Map<String, ?> fixed, Supplier<? extends Map<String, ?>> changing, int maxRecordBytes) {
    this.fixed = new HashMap<>(fixed);
    this.changing = changing;
    refresh();
    if (given.get("bootstrap.servers") == null) {
      throw new IllegalArgumentException(
          "The relay has no brokers. [Hint: pass bootstrap.servers to kafka]");
    }
    clientId =
        (given.get("client.id") instanceof String own && !own.isEmpty() ? own + "-" : "")
            + "outbox-relay-"
            + NUMBER.incrementAndGet();
    maxRequestBytes = (int) Math.min(Integer.MAX_VALUE, (long) maxRecordBytes + OVERHEAD_BYTES);
  }

  /** Reads the changing settings again, and returns whether they have changed. */
  boolean refresh() {
    Map<String, ?> answer = changing.get();
    if (answer.equals(lastAnswer)) {
      return false;
    }
    lastAnswer = new HashMap<>(answer);
    given = new HashMap<>(fixed);
    given.putAll(answer);
    given.keySet().removeIf(key -> key.matches(DROPPED));
    return true;
  }

  TopicAdmin newAdmin() {
    return new TopicAdmin(given, clientId);
  }

  Producer<byte[], Message> newProducer(int batchBytes) {
    Map<String, Object> settings = new HashMap<>(given);
    settings.put("client.id", clientId);
    settings.put("acks", "all");
    settings.put("enable.idempotence", true);
    settings.put("retries", Integer.MAX_VALUE);
    // Allow only one request in flight. With more, a later batch could already be on the wire when
    // an earlier batch fails, and its events would arrive out of order.
    settings.put("max.in.flight.requests.per.connection", 1);
    settings.put("linger.ms", 0);
    settings.put("batch.size", batchBytes);
    settings.put("max.request.size", maxRequestBytes);
    settings.put("buffer.memory", Math.max(BUFFER_BYTES, 2L * maxRequestBytes));
    settings.put("max.block.ms", 10_000);
    settings.put("request.timeout.ms", 20_000);
    settings.put("delivery.timeout.ms", 30_000);
    return new KafkaProducer<>(settings, new ByteArraySerializer(), new MessageSerializer());
  }

  /**
   * Serializes a message's payload, and also writes its headers. During a send, a tracing agent
   * sets the header {@code traceparent} to the relay's own span. If the event's headers were
   * already in the record, the agent would overwrite the writer's {@code traceparent}. The
   * serializer runs after the agent, so the headers that it writes reach Kafka unchanged.
   */
  private static final class MessageSerializer implements Serializer<Message> {

    @Override
    public byte @Nullable [] serialize(String topic, Headers headers, Message message) {
      for (Header added : headers.toArray()) {
        headers.remove(added.key());
      }
      if (message.original() != null) {
        Envelopes.forEachHeader(message.original().headers(), headers::add);
      }
      message.forEachHeader(
          (name, value) -> headers.add(name, value.getBytes(StandardCharsets.UTF_8)));
      return serialize(topic, message);
    }

    @Override
    public byte @Nullable [] serialize(String topic, Message message) {
      return message.format().decode(message.payload());
    }
  }
}
