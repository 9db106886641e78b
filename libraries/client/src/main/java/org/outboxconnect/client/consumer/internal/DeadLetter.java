package org.outboxconnect.client.consumer.internal;

import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.DeadLetterReason;
import org.outboxconnect.client.internal.InboxEntry;

/**
 * A record for the dead-letter topic.
 *
 * @param error type and SQLSTATE of the last failure, or why the record is unreadable
 */
public record DeadLetter(
    Received record, DeadLetterReason reason, @Nullable String error, int attempts) {

  /**
   * Creates the dead letter of a record for which the handler was never called. Either the record
   * is unreadable, or it must wait because an earlier record with the same key is a dead letter.
   */
  public static DeadLetter untried(Received record) {
    return record instanceof Received.Unreadable unreadable
        ? unreadable(record, unreadable.problem())
        : new DeadLetter(record, DeadLetterReason.WAITS, null, 0);
  }

  /** Creates the dead letter of a record whose ID or payload cannot be read. */
  public static DeadLetter unreadable(Received record, String problem) {
    return new DeadLetter(record, DeadLetterReason.UNREADABLE, problem, 0);
  }

  /** What the inbox would store for the record; null if the record is unreadable. */
  public @Nullable InboxEntry entry() {
    return record instanceof Received.WithMessage readable ? readable.entry() : null;
  }

  /** The value of header {@code inbox.dead.reason} and column {@code inbox_parked.reason}. */
  public String reasonText() {
    return reason.name().toLowerCase(Locale.ROOT);
  }
}
