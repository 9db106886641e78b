package org.outboxconnect.simulation;

import java.util.List;
import java.util.UUID;

/**
 * An event that a simulated service writes. Its number is also the first position of its row.
 *
 * @param id identifies the event in the simulation
 * @param rowId the ID that the service gives it, which an earlier event can have had
 */
record Event(
    String id, String rowId, String aggregateType, String aggregateId, Mode mode, Payload payload) {

  enum Mode {
    TRANSIENT,
    RETAINED
  }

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

  Event(int number, String aggregateType, String aggregateId, Mode mode, Payload payload) {
    this(idOf(number), idOf(number), aggregateType, aggregateId, mode, payload);
  }

  Event withRowId(String reused) {
    return new Event(id, reused, aggregateType, aggregateId, mode, payload);
  }

  static String idOf(long number) {
    return new UUID(0, number).toString();
  }

  int number() {
    return numberOf(id);
  }

  String aggregate() {
    return aggregateType + "/" + aggregateId;
  }

  static int numberOf(String id) {
    return (int) UUID.fromString(id).getLeastSignificantBits();
  }

  @Override
  public String toString() {
    return "#%d (%s, %s, %s)".formatted(number(), aggregate(), mode, payload);
  }
}
