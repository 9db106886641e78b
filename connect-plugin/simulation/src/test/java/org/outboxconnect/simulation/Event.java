package org.outboxconnect.simulation;

import java.util.List;
import java.util.UUID;
import org.apache.kafka.connect.source.SourceRecord;

/**
 * An event that a simulated service writes.
 *
 * @param number identifies the event in the simulation
 * @param rowId the ID that the service gives it, which an earlier event can have had
 */
record Event(
    int number,
    long outbox,
    String rowId,
    String aggregateType,
    String aggregateId,
    Payload payload) {
  enum Payload {
    VALID("valid"),
    /** The broker refuses it, and nothing lets the task expect that. */
    UNKNOWN_SCHEMA("alien"),
    /** An SMT or a converter throws. */
    FAILS_IN_CHAIN("wrong"),
    /** The broker refuses it. It is larger than all accepted ones, so the task sends it alone. */
    OVER_TOPIC_LIMIT("x".repeat(100)),
    /** The task's own rules refuse it. */
    OVER_GUARD_LIMIT("x".repeat(2 * GUARD_LIMIT)),
    /** It is valid, and larger than the size that every topic is assumed to accept. */
    LARGE("x".repeat(2_000));

    /** A large event would make the one above the topic's limit unpredictable. */
    static final List<Payload> BESIDE_LOW_LIMITS =
        List.of(VALID, UNKNOWN_SCHEMA, FAILS_IN_CHAIN, OVER_TOPIC_LIMIT, OVER_GUARD_LIMIT);

    final String json;

    Payload(String text) {
      this.json = '"' + text + '"';
    }
  }

  static final int GUARD_LIMIT = 4_096;

  /** Gives all event types one length, because the gate sends a larger event alone. */
  private static final int FIRST_TYPE = 1_000_000;

  Event(int number, long outbox, String aggregateType, String aggregateId, Payload payload) {
    this(number, outbox, idOf(number), aggregateType, aggregateId, payload);
  }

  Event withRowId(String reused) {
    return new Event(number, outbox, reused, aggregateType, aggregateId, payload);
  }

  static String idOf(long number) {
    return new UUID(0, number).toString();
  }

  /** Carries the number, because IDs and positions can be used again. */
  String eventType() {
    return "E" + (FIRST_TYPE + number);
  }

  static int numberOf(SourceRecord record) {
    return Integer.parseInt(((String) Wire.column(record, "event_type")).substring(1)) - FIRST_TYPE;
  }

  /** The order holds only within an outbox. */
  String aggregate() {
    return outbox + ":" + aggregateType + "/" + aggregateId;
  }

  /** Nearly every check looks events up, and hashing all components would slow it down. */
  @Override
  public int hashCode() {
    return number;
  }

  @Override
  public String toString() {
    return "#" + number + " (" + aggregate() + ", " + payload + ")";
  }
}
