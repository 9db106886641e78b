package org.outboxconnect.connect.internal.cdc.change;

import static org.assertj.core.api.Assertions.assertThat;

import io.debezium.transforms.outbox.EventRouter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.StringConverter;
import org.apache.kafka.connect.transforms.Transformation;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.connect.OutboxConverter;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.plugin.ShippedFiles;
import org.outboxconnect.smt.IsOutboxInsert;
import org.outboxconnect.smt.OutboxHeaders;
import org.outboxconnect.smt.OutboxRecord;

/** A finished record must have the bytes that the SMTs make of the same row's change event. */
class FinishedRecordsTest {

  private static final String EXPLICIT_TOPICS =
      """
      transforms=guard,headers,outbox,record transforms.guard.explicit.topics=orders \
      transforms.record.type=org.outboxconnect.smt.OutboxRecord \
      key.converter=org.outboxconnect.connect.OutboxConverter\
      """;

  private static final List<String> MEMBERS =
      List.of(
          "\"traceparent\": \"00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01\"",
          "\"Traceparent\": \" 00-4bf92f3577b34da6a3ce929d0e0e4737-00f067aa0ba902b7-00\"",
          "\"traceparent\": \"invalid\"",
          "\"tracestate\": \"a=1,b=2\"",
          "\"tracestate\": \"a=1,a=2\"",
          "\"Baggage\": \"tenant=7\"",
          "\"tenant\": \"Zürich \\\"1\\\"\\n\\ud83d\\ude00\"",
          "\"nested\": {\"a\": [1, null]}",
          "\"nothing\": null",
          "\"empty\": \"\"",
          "\"content-type\": \"application/avro\"",
          "\"ce_source\": \"other\"",
          "\"ce_type\": \"other\"",
          "\"id\": \"reserved\"",
          "\"__outbox.id\": \"42\"",
          "\"__outbox.eventId\": \"0000000a-0000-0000-0000-000000000001\"",
          "\"__outbox.ownEventId\": \"own\"",
          "\"__outbox.createdAt\": \"2026-01-02T03:04:05.000000Z\"",
          "\"__outbox.sentAt\": \"4102444800000\"");

  private final Random random = new Random(1);

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        EXPLICIT_TOPICS,
        EXPLICIT_TOPICS + " transforms.headers.cloudevents.source=/shop",
        "transforms.headers.created.at.header=true transforms.headers.headers.exclude=tenant,id",
        "transforms.headers.cloudevents.source=/shop transforms.headers.headers.include=tenant",
        "transforms.guard.topic.pattern=a.${aggregate_type}"
            + " transforms.outbox.route.topic.replacement=a.${routedByValue}"
      })
  void should_have_the_bytes_that_the_smts_give(String changes) throws IOException {
    Map<String, String> settings = preset(changes);
    ChangeEvents events = new ChangeEvents(new CdcConfig(settings));
    ChangeEvents unfinished =
        new ChangeEvents(new CdcConfig(preset(changes + " header.converter=com.example.Own")));
    ChangeEvents.Table table = table(events);
    Chain chain = new Chain(new ConnectorModel(settings));
    int finished = 0;

    for (int i = 0; i < 1_000; i++) {
      Object[] row = row(changes.contains("explicit.topics"));
      RowKey key = new RowKey(1, i, (String) row[0]);
      CdcEvent fromTable = events.storedRow(table, row, key);
      CdcEvent change = unfinished.storedRow(table, row, key);
      assertThat(change.value()).isInstanceOf(Struct.class);
      finished += fromTable.value() instanceof Struct ? 0 : 1;

      assertThat(factsOf(fromTable)).as("row %d", i).isEqualTo(factsOf(change));
      assertThat(chain.sent(fromTable)).as("row %d", i).isEqualTo(chain.sent(change));
    }
    assertThat(finished).isBetween(500, 999);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "transforms.guard.on.violation=quarantine",
        "transforms=headers,guard,outbox",
        "transforms=guard,headers,outbox,own transforms.own.type=com.example.Own",
        "transforms.outbox.type=com.example.EventRouter",
        "transforms.outbox.predicate=",
        "transforms.headers.negate=true",
        "transforms.outbox.table.field.event.key=id",
        "transforms.outbox.table.field.event.id=aggregate_id",
        "transforms.outbox.table.fields.additional.placement=event_type:header:type",
        "transforms.outbox.table.expand.json.payload=true",
        "transforms.outbox.route.topic.replacement=all",
        "key.converter=org.apache.kafka.connect.json.JsonConverter",
        "value.converter=org.apache.kafka.connect.json.JsonConverter",
        "header.converter=org.apache.kafka.connect.json.JsonConverter"
      })
  void should_leave_each_row_to_any_other_chain(String changes) throws IOException {
    CdcConfig config = new CdcConfig(preset(changes));

    assertThat(FinishedRecords.of(config, new EventSettings(config))).isNull();
  }

  private static Map<String, String> preset(String changes) throws IOException {
    Map<String, String> settings = new HashMap<>(ShippedFiles.connectorConfig());
    settings.replaceAll((key, value) -> key.startsWith("database.") ? "1" : value);
    Stream.of(changes.split(" ", -1))
        .filter(change -> !change.isEmpty())
        .map(change -> change.split("=", 2))
        .forEach(change -> settings.put(change[0], change[1]));
    return settings;
  }

  private static ChangeEvents.Table table(ChangeEvents events) {
    Map<String, ColumnType> types = new LinkedHashMap<>();
    types.put("id", ColumnType.UUID);
    Stream.of("aggregate_type", "aggregate_id", "event_type")
        .forEach(name -> types.put(name, ColumnType.TEXT));
    types.put("payload", ColumnType.JSON);
    types.put("headers", ColumnType.JSON);
    types.put("created_at", ColumnType.TIMESTAMPTZ);
    types.put("position", ColumnType.BIGINT);
    types.put("transient", ColumnType.BOOLEAN);
    Map<String, Column> columns = new HashMap<>();
    types
        .keySet()
        .forEach(name -> columns.put(name, new Column(!name.equals("transient"), null, -1)));
    columns.put("headers", new Column(false, "'{}'::jsonb", -1));
    return events.table("public", "outbox", types, columns);
  }

  private Object[] row(boolean hasExplicitTopics) {
    PayloadFormat format = oneOf(PayloadFormat.values());
    String payload =
        switch (format) {
          case JSON -> oneOf("{\"a\": \"é😀\"}", "null", "\"\"", "[]");
          case BYTES -> PayloadFormat.encode(new byte[random.nextInt(5)]);
          case TOMBSTONE -> "null";
        };
    String type = oneOf("order", "a.B-c_1");
    if (hasExplicitTopics && random.nextBoolean()) {
      Envelope.Original original =
          new Envelope.Original(oneOf(null, 2), 1_000, oneOf(null, "AP8="), "[]");
      payload = new Envelope("orders", format, payload, oneOf(null, original)).toJson();
      format = PayloadFormat.BYTES;
      type = Envelope.aggregateTypeOf("orders");
    }
    List<String> members = new ArrayList<>(MEMBERS);
    members.removeIf(member -> random.nextInt(10) > 0);
    if (format != PayloadFormat.JSON) {
      members.add("\"%s\": \"%s\"".formatted(PayloadFormat.MARKER, format.marker()));
    }
    return new Object[] {
      new UUID(random.nextLong(), random.nextLong()).toString(),
      type,
      oneOf("o-1", " Zürich 😀"),
      oneOf("Placed", "名"),
      payload,
      random.nextInt(30) == 0 ? null : members.stream().collect(Collectors.joining(", ", "{", "}")),
      "2026-11-30T09:15:00.123456Z",
      random.nextLong(),
      oneOf(null, true)
    };
  }

  @SafeVarargs
  private <T> T oneOf(T... values) {
    return values[random.nextInt(values.length)];
  }

  /** What the relay needs to validate, route and hold an event. */
  private static List<Object> factsOf(CdcEvent event) {
    return List.of(
        Stream.of(org.outboxconnect.records.internal.row.Column.values())
            .map(event.row()::textIfAny)
            .toList(),
        event.notes().toString(),
        event.destination(),
        event.format(),
        event.size,
        event.rowKey(),
        event.row().id(),
        event.aggregateId());
  }

  /** The SMTs after the guard, and the converters. */
  private static final class Chain {
    private final IsOutboxInsert<SourceRecord> isInsert = new IsOutboxInsert<>();
    private final Transformation<SourceRecord> headers = new OutboxHeaders<>();
    private final Transformation<SourceRecord> router = new EventRouter<>();
    private final Transformation<SourceRecord> explicit = new OutboxRecord<>();
    private final StringConverter header = new StringConverter();
    private final OutboxConverter key = new OutboxConverter();
    private final OutboxConverter value = new OutboxConverter();

    Chain(ConnectorModel connector) {
      headers.configure(connector.transform("OutboxHeaders").orElseThrow().settings());
      router.configure(connector.transform("EventRouter").orElseThrow().settings());
      key.configure(Map.of(), true);
    }

    String sent(SourceRecord given) {
      SourceRecord record;
      try {
        record = explicit.apply(isInsert.test(given) ? router.apply(headers.apply(given)) : given);
      } catch (DataException refused) {
        return refused.getMessage();
      }
      Headers all = new ProducerRecord<>("", "").headers();
      record
          .headers()
          .forEach(one ->
              all.add(
                  one.key(), header.fromConnectHeader("", one.key(), one.schema(), one.value())));
      List<Object> parts = new ArrayList<>(List.of(record.topic()));
      parts.add(record.kafkaPartition());
      // The relay's own time differs between two records.
      parts.add(record.timestamp() == null ? null : Math.min(record.timestamp(), 2_000));
      parts.add(hex(key.fromConnectData("", all, record.keySchema(), record.key())));
      parts.add(hex(value.fromConnectData("", all, record.valueSchema(), record.value())));
      all.forEach(one -> parts.add(one.key() + "=" + hex(one.value())));
      return parts.toString();
    }

    private static String hex(byte[] bytes) {
      return bytes == null ? "none" : HexFormat.of().formatHex(bytes);
    }
  }
}
