package org.outboxconnect.client.consumer.internal.processing;

import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Received;

/**
 * A record in the {@link KeyScheduler}, with what its earlier tasks have found out. The scheduler's
 * lock passes it from one thread to the next.
 */
final class Pending {

  final Received record;

  /** A failure that the record's next turn has to count, instead of calling the handler. */
  @Nullable HandlerFailure failure;

  /** How often it has failed while it ran ahead. These failures are not stored. */
  int failuresAhead;

  /** How many of those failures did not mean a wait for a service. */
  int attemptsAhead;

  /** Whether it has been postponed, so that its attempts are counted before they run. */
  boolean isRetry;

  /** Whether its inbox row is in a database or schema that its context has selected. */
  boolean isOfTenant;

  Pending(Received record) {
    this.record = record;
  }

  /** The record, which must be readable. That is true of every record that runs ahead. */
  Received.WithMessage readable() {
    return (Received.WithMessage) record;
  }
}
