package org.outboxconnect.bench.relay;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.bench.event.TracedEvent;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;

/** What both packaged relays have in common: schema, writer and topics. */
abstract class PackagedSide implements RelaySide {

  private final String database;
  private final OutboxWriter writer;

  PackagedSide(String database, OutboxMode mode) {
    this(database, OutboxWriter.builder().mode(mode).build());
  }

  PackagedSide(String database, OutboxWriter writer) {
    this.database = database;
    this.writer = writer;
  }

  @Override
  public void install(PostgresServer postgres) throws SQLException {
    postgres.createDatabase(database);
    try (Connection connection = postgres.dataSource(database).getConnection()) {
      apply(SchemaScripts.OUTBOX, connection);
    }
  }

  void apply(SchemaScripts scripts, Connection connection) throws SQLException {
    scripts.apply(connection);
  }

  @Override
  public String database() {
    return database;
  }

  @Override
  public void write(Connection connection, List<TracedEvent> events) throws SQLException {
    writer.appendAll(connection, events.stream().map(PackagedSide::event).toList());
  }

  private static OutboxEvent event(TracedEvent event) {
    return OutboxEvent.builder()
        .aggregateType(event.aggregateType())
        .aggregateId(event.aggregateId())
        .eventType(TracedEvent.EVENT_TYPE)
        .payloadJson(event.payload())
        .header("traceparent", event.traceparent())
        .build();
  }

  @Override
  public String topic(String aggregateType) {
    return aggregateType + ".events";
  }
}
