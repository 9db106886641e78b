package org.outboxconnect.client;

/**
 * What a relay reads of one change.
 *
 * @param kind whether the row was inserted or deleted
 * @param event the event; of a delete only the id is known
 */
public record DecodedChange(Kind kind, DecodedEvent event) {

  /** The changes of a row that a publication can select. */
  public enum Kind {
    INSERT,
    DELETE
  }

  /** An event as PostgreSQL renders it. */
  public record DecodedEvent(
      String id,
      String aggregateType,
      String aggregateId,
      String eventType,
      String payload,
      String headers) {}
}
