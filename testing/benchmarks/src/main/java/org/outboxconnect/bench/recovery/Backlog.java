package org.outboxconnect.bench.recovery;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.stream.IntStream;
import org.outboxconnect.bench.event.TracedEvent;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;

/** Leaves a backlog behind a stopped connector. */
final class Backlog {

  /** All sequences have eight digits, so that every payload has the same size. */
  static final int FIRST_SEQUENCE = 10_000_000;

  private static final int AGGREGATES = 1_000;
  private static final int TRANSACTION = 100;
  private static final String SIZE_LIMIT = "max.message.bytes";

  /** Makes a payload of 200 bytes. */
  private static final String NOTE = "x".repeat(173);

  private final OutboxWriter writer = OutboxWriter.builder().mode(OutboxMode.TRANSIENT).build();
  private final Outage outage;
  private final int size;
  private final int parked;

  Backlog(Outage outage, int size) {
    this.outage = outage;
    this.size = size;
    parked = Math.min(AGGREGATES, (size + 1) / 2);
  }

  void prepare(Kind kind) throws Exception {
    outage.start(kind == Kind.HELD ? Map.of(SIZE_LIMIT, "200") : Map.of());
    switch (kind) {
      case TABLE -> leaveInTable();
      case HELD -> holdAndRelease();
    }
    outage.execute("CHECKPOINT");
  }

  private void leaveInTable() throws SQLException {
    outage.stop();
    outage.dropSlot();
    write(0, size);
    outage.execute("VACUUM ANALYZE outbox");
  }

  /**
   * The relay parks the first event of each aggregate, which is too large for the topic, and holds
   * the rest.
   */
  private void holdAndRelease() throws Exception {
    write(0, parked);
    outage.await("SELECT count(*) = %d FROM outbox_held".formatted(parked));
    write(parked, size);
    outage.await("SELECT added >= %d FROM outbox_held_slots".formatted(size));
    outage.stop();
    outage.resetTopicSetting(SIZE_LIMIT);
    outage.execute("VACUUM ANALYZE outbox, outbox_held");
    outage.execute("SELECT outbox_release()");
  }

  private void write(int from, int to) throws SQLException {
    try (Connection service = outage.connect()) {
      for (int next = from; next < to; next += TRANSACTION) {
        IntStream numbers = IntStream.range(next, Math.min(to, next + TRANSACTION));
        writer.appendAll(service, numbers.mapToObj(this::event).toList());
        service.commit();
      }
    }
  }

  private OutboxEvent event(int number) {
    TracedEvent event = new TracedEvent(outage.name(), (long) FIRST_SEQUENCE + number);
    return OutboxEvent.builder()
        .aggregateType(event.aggregateType())
        .aggregateId(event.aggregateId())
        .eventType(TracedEvent.EVENT_TYPE)
        .payloadJson("{\"n\": %d, \"note\": \"%s\"}".formatted(event.sequence(), NOTE))
        .header("traceparent", event.traceparent())
        .build();
  }
}
