package org.outboxconnect.client;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.core.TreeNode;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.event.EventPayload;
import org.outboxconnect.client.internal.event.TopicPattern;
import org.outboxconnect.client.internal.event.Uuid7;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.HeaderNames;

/**
 * One event that a service announces. An event is immutable and thread-safe. Do not append the same
 * event twice, because its ID is the primary key of the outbox.
 *
 * <p>The payload is JSON, exact bytes or a tombstone. <i>Exact bytes</i> reach Kafka unchanged,
 * whereas PostgreSQL normalizes JSON. A payload that is given as an object is serialized before the
 * event is created, so later changes to the object have no effect. Apart from that serialization,
 * creating an event checks only for nulls. {@link OutboxWriter} validates the event before it sends
 * anything to the database. The database sets the creation time; the caller cannot.
 */
public final class OutboxEvent {

  private final UUID id;
  private final String aggregateType;
  private final String aggregateId;
  private final String eventType;
  private final EventPayload payload;
  private final Map<String, String> headers;
  private final @Nullable String topic;
  private final Envelope.@Nullable Original original;

  private OutboxEvent(Builder builder) {
    id = builder.id == null ? Uuid7.SHARED.next() : builder.id;
    aggregateType = given(builder.aggregateType, "aggregateType");
    aggregateId = given(builder.aggregateId, "aggregateId");
    eventType = given(builder.eventType, "eventType");
    Map<String, String> own = new LinkedHashMap<>(builder.headers);
    topic = builder.topic;
    original = builder.original;
    payload =
        Payloads.required(builder.payload)
            .create(topic == null ? builder.topics.topicOf(aggregateType) : topic, own);
    headers = Collections.unmodifiableMap(own);
  }

  private OutboxEvent(OutboxEvent other, EventPayload payload, Map<String, String> headers) {
    id = other.id;
    aggregateType = other.aggregateType;
    aggregateId = other.aggregateId;
    eventType = other.eventType;
    topic = other.topic;
    original = other.original;
    this.payload = payload;
    this.headers = Collections.unmodifiableMap(headers);
  }

  private static String given(@Nullable String value, String name) {
    if (value == null) {
      throw new InvalidEventException(
          "Cannot create an event: its %s is null or was not set. [Hint: %s]"
              .formatted(
                  name,
                  name.equals("aggregateId")
                      ? "if the database generates the ID, save the entity first; to send a record without a key, use OutboxProducer"
                      : "set it on the builder"),
          null);
    }
    return value;
  }

  /**
   * An event without headers, with a fresh id and JSON text as payload. {@link Builder} explains
   * the parameters.
   */
  public static OutboxEvent of(
      String aggregateType, String aggregateId, String eventType, String payloadJson) {
    return builder()
        .aggregateType(aggregateType)
        .aggregateId(aggregateId)
        .eventType(eventType)
        .payloadJson(payloadJson)
        .build();
  }

  /**
   * An event without headers, with a fresh id and an object as payload, which Jackson serialises.
   *
   * @throws InvalidEventException if the object can't be serialised
   */
  public static OutboxEvent of(
      String aggregateType, String aggregateId, String eventType, Object payload) {
    return builder()
        .aggregateType(aggregateType)
        .aggregateId(aggregateId)
        .eventType(eventType)
        .payload(payload)
        .build();
  }

  /**
   * Returns an empty builder. You must set the aggregate type, the aggregate ID, the event type and
   * the payload. The event's ID and headers are optional. Jackson serialises a payload that is
   * given as an object.
   */
  public static Builder builder() {
    return new Builder(null, TopicPattern.DEFAULT);
  }

  /**
   * Returns an empty builder with your own serializer. If the payload is given as an object, the
   * builder uses that serializer instead of Jackson's default mapper.
   *
   * @param serializer for example {@code MAPPER::writeValueAsString}
   */
  public static Builder builder(PayloadSerializer serializer) {
    return new Builder(requireNonNull(serializer, "serializer"), TopicPattern.DEFAULT);
  }

  /** The event's permanent ID, by which consumers detect duplicates. */
  public UUID id() {
    return id;
  }

  /** The type of the aggregate that changed, which determines the topic. */
  public String aggregateType() {
    return aggregateType;
  }

  /**
   * The topic that was set with {@link Builder#topic}; empty if the aggregate type determines the
   * topic.
   */
  public Optional<String> topic() {
    return Optional.ofNullable(topic);
  }

  /**
   * Returns the partition, timestamp, key and headers of the Kafka record that {@link
   * OutboxProducer} converted into this event. Returns null if the event does not come from that
   * producer.
   */
  Envelope.@Nullable Original original() {
    return original;
  }

  /** The ID of the aggregate that changed, which is the record key. */
  public String aggregateId() {
    return aggregateId;
  }

  /** What happened, for example {@code OrderPlaced}. */
  public String eventType() {
    return eventType;
  }

  /**
   * The payload as the caller or the serializer wrote it. The value of the Kafka record can differ,
   * because it is the text that PostgreSQL outputs for the payload as jsonb.
   *
   * @throws IllegalStateException unless {@link #isJson}
   */
  public String payloadJson() {
    if (!isJson()) {
      throw new IllegalStateException(this + " is not JSON. [Hint: call payloadBytes()]");
    }
    return payload.column();
  }

  /** A copy of the payload's bytes: UTF-8 for JSON, and null for a tombstone. */
  public byte @Nullable [] payloadBytes() {
    byte[] bytes = payload.bytes();
    return bytes == null ? null : bytes.clone();
  }

  /** Whether the payload is stored as jsonb, and is neither exact bytes nor a tombstone. */
  public boolean isJson() {
    return payload instanceof EventPayload.Json;
  }

  /** Whether the record's value will be null. */
  public boolean isTombstone() {
    return payload instanceof EventPayload.Tombstone;
  }

  EventPayload payload() {
    return payload;
  }

  /**
   * The event's own record headers, in the order in which they were added. The map is unmodifiable.
   */
  public Map<String, String> headers() {
    return headers;
  }

  /**
   * Returns a copy of this event that also has the given headers. If the event already has a header
   * of the same name, that header keeps its value.
   */
  public OutboxEvent withDefaultHeaders(Map<String, String> defaults) {
    Map<String, String> all = new LinkedHashMap<>(headers);
    defaults.forEach((name, value) ->
        all.putIfAbsent(requireNonNull(name, "name"), requireNonNull(value, name)));
    return with(payload, all);
  }

  OutboxEvent with(EventPayload otherPayload, Map<String, String> otherHeaders) {
    return new OutboxEvent(this, otherPayload, otherHeaders);
  }

  /**
   * Returns the event's ID, aggregate type and event type, for logs. It omits the payload, the
   * headers and the aggregate's ID.
   */
  @Override
  public String toString() {
    return "OutboxEvent[id=%s, aggregateType=%s, eventType=%s]"
        .formatted(id, aggregateType, eventType);
  }

  /** Collects the parts of an event. A builder is not thread-safe, and may build several events. */
  public static final class Builder {

    private final Map<String, String> headers = new LinkedHashMap<>();
    private @Nullable UUID id;
    private @Nullable String aggregateType;
    private @Nullable String aggregateId;
    private @Nullable String eventType;
    private EventPayload.@Nullable Source payload;
    private @Nullable String topic;
    private Envelope.@Nullable Original original;
    private final @Nullable PayloadSerializer serializer;
    private final TopicPattern topics;

    Builder(@Nullable PayloadSerializer serializer, TopicPattern topics) {
      this.serializer = serializer;
      this.topics = topics;
    }

    /**
     * Sets the event's ID. By default, each event gets a new UUID of version 7. That UUID is
     * greater than all that this process has generated before, even if the clock steps back.
     */
    public Builder id(UUID id) {
      this.id = requireNonNull(id, "id");
      return this;
    }

    /**
     * Sets the type of the aggregate that changed. The topic is {@code <aggregateType>.events}, so
     * the type may have at most 242 characters: ASCII letters, digits and {@code . _ -}.
     */
    public Builder aggregateType(String aggregateType) {
      this.aggregateType = given(aggregateType, "aggregateType");
      return this;
    }

    /**
     * Sends the event to this topic, instead of the topic that follows from its aggregate type. The
     * relay's setting {@code explicit.topics} must list the topic.
     */
    public Builder topic(String topic) {
      this.topic = requireNonNull(topic, "topic");
      return this;
    }

    Builder original(Envelope.Original parts, byte @Nullable [] value) {
      original = parts;
      payload =
          (name, all) ->
              value == null ? new EventPayload.Tombstone() : new EventPayload.Binary(value, null);
      return this;
    }

    /**
     * Sets the aggregate's ID, which is the record key. Events with the same aggregate ID are
     * delivered in order.
     */
    public Builder aggregateId(String aggregateId) {
      this.aggregateId = given(aggregateId, "aggregateId");
      return this;
    }

    /** Sets what happened, for example {@code OrderPlaced}. */
    public Builder eventType(String eventType) {
      this.eventType = given(eventType, "eventType");
      return this;
    }

    /**
     * Sets the payload to the text of one JSON value. It is stored as jsonb, so PostgreSQL
     * normalizes whitespace, member order and number format. No digit is lost, and if members have
     * the same name, the last one is kept.
     */
    public Builder payloadJson(String payloadJson) {
      payload = new EventPayload.Json(Payloads.required(payloadJson), null);
      return this;
    }

    /**
     * Sets the payload to an object, which the builder's serializer turns into JSON during this
     * call.
     *
     * <p>If the builder has no serializer, Jackson 2 serialises the object. Jackson 3 is used
     * instead if Jackson 2 is absent, or does not support a type in the object. A Jackson tree,
     * such as a {@code JsonNode}, is always written by the Jackson version that it belongs to.
     * Times and durations become ISO 8601 strings. A number that is NaN or infinite has no JSON
     * form and is refused by the writer.
     *
     * @param payload any object except a string or a byte array. Those are refused, because they
     *     would become one quoted JSON string. Pass JSON text to {@link #payloadJson}, and bytes to
     *     {@link #payloadBytes}
     * @throws InvalidEventException if the object can't be serialised; the message names its type
     */
    public Builder payload(Object payload) {
      this.payload = Payloads.json(Payloads.required(payload), serializer);
      return this;
    }

    /**
     * Sets the payload to an object that {@link #build} serializes to exact bytes.
     *
     * <p>The serializer is given the name of the event's topic, which is {@code
     * <aggregateType>.events} by default. If you have configured the writer with another pattern
     * for topic names, get this builder from {@link OutboxWriter#event()}, so that the builder uses
     * that pattern too.
     */
    public <T> Builder payload(T payload, BinarySerializer<? super T> serializer) {
      this.payload = Payloads.serialized(payload, serializer);
      return this;
    }

    /**
     * Sets the record's value to a copy of these bytes, and sets the header {@code content-type} to
     * the given type.
     */
    public Builder payloadBytes(byte[] bytes, String contentType) {
      payload = Payloads.bytes(bytes, contentType);
      return this;
    }

    /** Sets the record's value to null, which deletes the aggregate from a compacted topic. */
    public Builder tombstone() {
      payload = (name, all) -> new EventPayload.Tombstone();
      return this;
    }

    /**
     * Sets the payload to a Jackson tree, such as a {@code JsonNode}, which is converted to JSON
     * text during this call. Jackson writes the tree even if the builder has another serializer.
     *
     * @throws InvalidEventException if the tree can't be written
     */
    public Builder payloadTree(TreeNode payload) {
      this.payload = Payloads.json(Payloads.required(payload), null);
      return this;
    }

    /**
     * Adds a record header, or replaces the one of the same name.
     *
     * @param name any name except those that the record format reserves ({@code id}, {@code
     *     eventId}, {@code eventType}, {@code createdAt}) and those that begin with {@code
     *     __debezium} or {@code __connect}
     * @param value sent as UTF-8 text
     */
    public Builder header(String name, String value) {
      requireNonNull(value, "value");
      // A header that was copied from a replay's record would make consumers skip this event.
      if (!HeaderNames.REPLAY.contains(requireNonNull(name, "name"))) {
        headers.put(name, value);
      }
      return this;
    }

    /** Adds record headers as by {@link #header}, in the map's order. */
    public Builder headers(Map<String, String> headers) {
      requireNonNull(headers, "headers").forEach(this::header);
      return this;
    }

    /**
     * Builds the event.
     *
     * @throws NullPointerException if there is no payload
     * @throws InvalidEventException if another part is missing, or a {@link BinarySerializer} fails
     *     or returns null
     */
    public OutboxEvent build() {
      return new OutboxEvent(this);
    }
  }
}
