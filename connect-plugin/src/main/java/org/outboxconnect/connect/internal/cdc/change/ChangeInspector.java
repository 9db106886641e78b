package org.outboxconnect.connect.internal.cdc.change;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.gate.EventInspector;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.Limits;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.TopicNaming;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.connector.Plugin;
import org.outboxconnect.records.internal.header.Envelopes;
import org.outboxconnect.records.internal.header.SendTimes;
import org.outboxconnect.relay.internal.engine.Partition;
import org.outboxconnect.smt.internal.plugin.PayloadMarker;
import org.outboxconnect.smt.internal.plugin.RecordHeaders;

/**
 * Reads an event's properties, such as its size, topic and aggregate, from a change event in
 * Debezium's format. No SMT has validated the event yet, so it may be malformed.
 */
public final class ChangeInspector implements EventInspector {

  private static final List<String> SENT_COLUMNS = List.of("aggregate_id", "event_type", "headers");

  private static final Pattern NOT_IN_NAMES = Pattern.compile("[^\\w.-]");
  private static final int MAX_NAME = Limits.TOPIC_LENGTH;
  private static final int MAX_CACHED = 10_000;

  private record Parsed(SourceRecord record, @Nullable Envelope envelope) {}

  private volatile @Nullable Parsed last;
  private final String routeColumn;
  private final String keyColumn;
  private final ConnectorModel connector;
  private final Map<String, String> topicsByRoute = new ConcurrentHashMap<>();

  public ChangeInspector(Map<String, String> settings) {
    this.connector = new ConnectorModel(settings);
    this.routeColumn =
        connector
            .transform(Plugin.ROUTER)
            .map(router -> router.setting("route.by.field", "aggregate_type"))
            .orElse("aggregate_type");
    this.keyColumn =
        connector
            .transform(Plugin.ROUTER)
            .map(router -> router.setting("table.field.event.key", "aggregateid"))
            .orElse("");
  }

  @Override
  public long size(SourceRecord record) {
    Object row = field(record.value(), "after");
    PayloadFormat format = PayloadMarker.inRecord(record.headers());
    Envelope envelope = envelopeOf(record);
    long size =
        envelope != null
            ? envelope.size()
            : format.valueBytes(EventInspector.sizeOf(field(row, "payload")));
    for (String column : SENT_COLUMNS) {
      size += EventInspector.sizeOf(field(row, column));
    }
    return size;
  }

  @Override
  public String topic(SourceRecord record) {
    if (!(record instanceof CdcEvent event)) {
      return route(record);
    }
    String known = event.destination;
    if (known == null) {
      known = route(event);
      event.destination = known;
    }
    return known;
  }

  private String route(SourceRecord record) {
    Envelope envelope = envelopeOf(record);
    if (envelope != null) {
      return envelope.topic();
    }
    String route = text(record, routeColumn);
    if (route == null) {
      return name(record.topic());
    } else if (topicsByRoute.size() > MAX_CACHED) {
      topicsByRoute.clear();
    }
    return route.length() > MAX_NAME
        ? topicOf(name(route))
        : topicsByRoute.computeIfAbsent(route, same -> topicOf(name(route)));
  }

  @Override
  public OptionalInt partition(SourceRecord record, int partitions) {
    Envelope envelope = envelopeOf(record);
    Envelope.Original original = envelope == null ? null : envelope.original();
    if (original != null && original.partition() != null) {
      return OptionalInt.of(original.partition());
    }
    byte[] key = original == null ? keyOf(record) : original.keyBytes();
    return key == null ? OptionalInt.empty() : OptionalInt.of(Partition.indexOf(key, partitions));
  }

  private byte @Nullable [] keyOf(SourceRecord record) {
    return field(field(record.value(), "after"), keyColumn) instanceof String key
        ? key.getBytes(StandardCharsets.UTF_8)
        : null;
  }

  @Override
  public String aggregate(SourceRecord record) {
    if (record instanceof CdcEvent event) {
      return event.aggregateType() + " " + event.aggregateId();
    }
    Object row = field(record.value(), "after");
    return row == null ? "" : field(row, "aggregate_type") + " " + field(row, "aggregate_id");
  }

  @Override
  public boolean isKeyless(SourceRecord record) {
    Envelope envelope = envelopeOf(record);
    return envelope != null && envelope.original() != null && envelope.original().key() == null;
  }

  @Override
  public @Nullable Long timestamp(SourceRecord record) {
    Envelope envelope = envelopeOf(record);
    return envelope == null || envelope.original() == null
        ? null
        : SendTimes.timestamp(envelope.original(), new RecordHeaders(record.headers()));
  }

  /**
   * Returns the record's {@link Envelope}, or null if the record has none. An event can name its
   * own topic instead of using the topic of its aggregate type. The payload of such an event is an
   * envelope, which contains the topic and the value for the Kafka record.
   *
   * <p>Only a payload with the format {@code BYTES} can be an envelope. This method reads the
   * format from a record header that {@link PayloadFormats#note} adds. Until that header has been
   * added, the result is null even for a record that has an envelope.
   */
  @SuppressWarnings(
      "ReferenceEquality") // The cache compares records by identity, because equals costs more than
  // parsing a record again.
  @Nullable Envelope envelopeOf(SourceRecord record) {
    PayloadFormat format = PayloadMarker.inRecord(record.headers());
    if (format != PayloadFormat.BYTES) {
      return null;
    }
    Parsed known = last;
    if (known == null || known.record != record) {
      known = new Parsed(record, parse(record, format));
      last = known;
    }
    return known.envelope;
  }

  private static @Nullable Envelope parse(SourceRecord record, PayloadFormat format) {
    Object payload = field(field(record.value(), "after"), "payload");
    return Envelopes.read(format, payload instanceof String text ? text : null);
  }

  private String topicOf(String route) {
    try {
      return name(connector.topicOf(route));
    } catch (IllegalArgumentException invalidRouter) {
      // The topic cannot be computed, because the settings of the SMT EventRouter are invalid. The
      // error can be ignored here, because that SMT reports it.
      return route;
    }
  }

  /**
   * Whether the record is a test event, which {@code outboxctl} writes to check delivery. Test
   * events are recognized by their special aggregate type. The task skips a test event if the
   * producer may be unable to write to the event's topic.
   */
  public static boolean isTestEvent(SourceRecord record) {
    if (record instanceof CdcEvent event) {
      return TopicNaming.TEST_TYPE.equals(event.aggregateType());
    }
    return TopicNaming.TEST_TYPE.equals(text(record, "aggregate_type"));
  }

  @Override
  public String describe(SourceRecord record) {
    return connector.heartbeatTopic().equals(record.topic())
        ? "a heartbeat for topic [%s]".formatted(record.topic())
        : EventInspector.super.describe(record);
  }

  @Override
  public String eventId(SourceRecord record) {
    Object id = record instanceof CdcEvent event ? event.id() : text(record, "id");
    return id == null ? "none" : name(id.toString());
  }

  @Override
  public @Nullable String table(SourceRecord record) {
    if (record instanceof CdcEvent event) {
      return event.outbox();
    }
    Object source = field(record.value(), "source");
    return field(source, "schema") + "." + field(source, "table");
  }

  private static @Nullable String text(SourceRecord record, String column) {
    Object value = field(field(record.value(), "after"), column);
    return value == null ? null : value.toString();
  }

  /** Returns the table that a row's change event comes from, as {@code schema.table}. */
  public static String tableOf(Struct change) {
    Struct source = change.getStruct("source");
    return source.getString("schema") + "." + source.getString("table");
  }

  public static @Nullable Object field(@Nullable Object value, String name) {
    if (!(value instanceof Struct struct)) {
      return null;
    }
    Field field = struct.schema().field(name);
    return field == null ? null : struct.get(field);
  }

  private static String name(String text) {
    return NOT_IN_NAMES
        .matcher(text.substring(0, Math.min(text.length(), MAX_NAME)))
        .replaceAll("_");
  }
}
