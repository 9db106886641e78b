package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.json.JsonMapper;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.client.InvalidEventException;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.records.internal.guard.Violation;
import org.outboxconnect.records.internal.row.Column;
import org.outboxconnect.relay.internal.engine.Messages;
import org.outboxconnect.relay.internal.engine.Outcomes;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.EventRow;
import org.outboxconnect.smt.OutboxGuard;
import org.outboxconnect.smt.OutboxHeaders;

/** Runs the examples of event-rules.yaml against every part that applies the rules. */
@Tag("ci")
class EventRulesIT {

  private static final String EXAMPLES = "org.outboxconnect.connect.RuleExample#all";
  private static final UUID ID = UUID.fromString("01939f2e-7c00-7000-8000-000000000001");

  @AutoClose private static PollingDatabase database;
  @AutoClose private static Connection connection;

  @BeforeAll
  static void connect() throws SQLException {
    database = new PollingDatabase();
    connection = database.connect();
    connection.setAutoCommit(false);
  }

  @AfterEach
  void rollBack() throws SQLException {
    connection.rollback();
  }

  @ParameterizedTest
  @MethodSource(EXAMPLES)
  void should_hold_in_sql(RuleExample example) throws Exception {
    try (PreparedStatement append =
        connection.prepareStatement("SELECT outbox_append(?, ?, ?, ?::jsonb, ?::jsonb)")) {
      append.setString(1, example.type());
      append.setString(2, example.id());
      append.setString(3, example.event());
      append.setString(4, example.payload());
      append.setString(5, headersOf(example));
      if (example.rejectedBy().contains("sql")) {
        assertThatThrownBy(append::execute).hasMessageContaining("violates check constraint");
      } else {
        append.execute();
        assertThat(stored("aggregate_id")).isEqualTo(example.id());
      }
    }
  }

  @ParameterizedTest
  @MethodSource(EXAMPLES)
  void should_hold_in_the_writer(RuleExample example) throws Exception {
    OutboxWriter writer = writerFor(example).build();
    OutboxEvent event = eventOf(example).headers(example.headers()).build();

    if (example.rejectedBy().contains("writer")) {
      assertThatThrownBy(() -> writer.append(connection, event))
          .isInstanceOf(InvalidEventException.class)
          .hasMessageContaining("the transaction is still usable");
    } else {
      writer.append(connection, event);
      assertPolled(example, stored("headers"));
    }
  }

  static List<RuleExample> traced() throws Exception {
    return RuleExample.all().stream()
        .filter(it -> it.headers().keySet().stream().anyMatch("traceparent"::equalsIgnoreCase))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("traced")
  void should_hold_when_the_writer_captures_the_trace_context(RuleExample example)
      throws Exception {
    OutboxWriter writer = writerFor(example).traceContext(example::headers).build();

    writer.append(connection, eventOf(example).build());

    assertPolled(example, stored("headers"));
  }

  @ParameterizedTest
  @MethodSource(EXAMPLES)
  void should_hold_in_the_polling_relay(RuleExample example) throws Exception {
    assertPolled(example, headersOf(example));
  }

  @ParameterizedTest
  @MethodSource(EXAMPLES)
  void should_hold_in_the_smts(RuleExample example) throws Exception {
    SourceRecord change = changeOf(rowOf(example, headersOf(example)));
    try (OutboxGuard<SourceRecord> guard = new OutboxGuard<>();
        OutboxHeaders<SourceRecord> headers = new OutboxHeaders<>()) {
      guard.configure(Map.of("topic.pattern", example.pattern()));
      headers.configure(Map.of());

      if (example.rejectedBy().contains("relay")) {
        assertThatThrownBy(() -> guard.apply(change))
            .hasMessageContaining("rule [%s]", example.rule());
      } else {
        assertHeaders(example, headers.apply(guard.apply(change)));
      }
    }
  }

  private static void assertPolled(RuleExample example, String headers) {
    Map<String, String> settings = database.settings();
    settings.put("topic.pattern", example.pattern());
    Messages messages = new Messages(new PollingConfig(settings), new Outcomes());
    EventRow row = rowOf(example, headers);

    Violation violation = messages.violation(row);

    if (example.rejectedBy().contains("relay")) {
      assertThat(violation).extracting(Violation::rule).hasToString(example.rule());
    } else {
      assertThat(violation).isNull();
      assertThat(messages.of(row).topic()).isEqualTo(example.topic());
      assertHeaders(example, new EventRecord(messages.of(row), "outbox"));
    }
  }

  private static void assertHeaders(RuleExample example, SourceRecord record) {
    Map<String, Object> expected = new HashMap<>(example.sent());
    expected.putAll(Map.of("eventId", ID.toString(), "eventType", example.event()));
    Map<String, Object> found = new HashMap<>();
    record.headers().forEach(header -> found.put(header.key(), header.value()));
    found.remove("id", ID.toString()); // behind the SMTs, EventRouter adds it

    assertThat(found).isEqualTo(expected);
  }

  private static OutboxWriter.Builder writerFor(RuleExample example) {
    return OutboxWriter.builder().mode(OutboxMode.RETAINED).topicPattern(example.pattern());
  }

  private static OutboxEvent.Builder eventOf(RuleExample example) {
    return OutboxEvent.builder()
        .aggregateType(example.type())
        .aggregateId(example.id())
        .eventType(example.event())
        .payloadJson(example.payload());
  }

  private static String headersOf(RuleExample example) throws Exception {
    return new JsonMapper().writeValueAsString(example.headers());
  }

  private static String stored(String column) throws SQLException {
    return PollingDatabase.texts(connection, "SELECT " + column + " FROM outbox").get(0);
  }

  /** The row as a table without constraints would hold it. */
  private static EventRow rowOf(RuleExample example, String headers) {
    Event event = new Event(1, ID.toString(), example.type(), example.id());
    return new EventRow(event, example.event(), example.payload(), headers, null);
  }

  private static SourceRecord changeOf(EventRow row) {
    SchemaBuilder columns = SchemaBuilder.struct();
    for (Column column : Column.values()) {
      columns.field(column.toString(), Schema.OPTIONAL_STRING_SCHEMA);
    }
    Struct after = new Struct(columns.build());
    after
        .put("id", row.event().id())
        .put("aggregate_type", row.event().aggregateType())
        .put("aggregate_id", row.event().aggregateId())
        .put("event_type", row.eventType())
        .put("payload", row.payload())
        .put("headers", row.headers());
    Schema envelope =
        SchemaBuilder.struct()
            .name("outbox.Envelope")
            .field("op", Schema.STRING_SCHEMA)
            .field("after", after.schema())
            .build();
    Struct change = new Struct(envelope).put("op", "c").put("after", after);
    return new SourceRecord(Map.of(), Map.of(), "outbox", envelope, change);
  }
}
