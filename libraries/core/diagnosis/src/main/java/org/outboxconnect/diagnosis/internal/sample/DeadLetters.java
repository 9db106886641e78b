package org.outboxconnect.diagnosis.internal.sample;

import java.time.Duration;
import org.outboxconnect.storeadmin.internal.InboxAdmin;

/**
 * Summarizes one consumer's rows in the table {@code inbox_parked}. Each row stands for a dead
 * letter, or for a record that waits behind a dead letter.
 *
 * @param schema the schema of the inbox
 * @param consumer the consumer's name
 * @param count the number of dead letters, plus the number of records that wait behind them
 * @param oldest the age of the oldest row
 * @param isEstimated whether counting has stopped at its limit
 */
public record DeadLetters(
    String schema, String consumer, long count, Duration oldest, boolean isEstimated) {

  /** Takes the numbers from the inbox's administration. */
  public static DeadLetters of(String schema, InboxAdmin.Backlog rows) {
    return new DeadLetters(
        schema, rows.consumer(), rows.deadLetters(), rows.age(), rows.isEstimated());
  }
}
