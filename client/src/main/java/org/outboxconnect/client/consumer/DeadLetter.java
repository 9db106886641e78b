package org.outboxconnect.client.consumer;

import org.jspecify.annotations.Nullable;

/**
 * A record that is set aside.
 *
 * @param error type and SQLSTATE of the last failure, or what can't be read
 * @param attempts how often handling it was begun
 */
record DeadLetter(Received record, DeadLetterReason reason, @Nullable String error, int attempts) {

  /** For a record that can't be read, or has to wait. */
  static DeadLetter untried(Received record) {
    return record instanceof Received.Unreadable unreadable
        ? new DeadLetter(record, DeadLetterReason.UNREADABLE, unreadable.problem(), 0)
        : new DeadLetter(record, DeadLetterReason.WAITS, null, 0);
  }
}
