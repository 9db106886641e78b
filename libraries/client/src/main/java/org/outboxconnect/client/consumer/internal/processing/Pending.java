package org.outboxconnect.client.consumer.internal.processing;

import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Received;

/**
 * A record in the {@link KeyScheduler}, with what its earlier tasks have found out. The fields need
 * no synchronization, because the object moves from one thread to the next only under the lock that
 * guards the scheduler. A record runs either <em>ahead</em>, while earlier records of its partition
 * may be unfinished, or in its <em>turn</em>, when they have all finished.
 */
final class Pending {

  final Received record;

  /** A failure that the record's next turn has to count, instead of calling the handler. */
  @Nullable HandlerFailure failure;

  /** How often it has failed while it ran ahead. These failures are not stored. */
  int failuresAhead;

  /**
   * How many of those failures the failure policy has answered with {@code RETRY}, as opposed to
   * waiting for a service that is down.
   */
  int attemptsAhead;

  /**
   * Whether a turn has postponed the record. Each further attempt is then counted before the
   * handler is called, so that a crash counts too.
   */
  boolean isRetry;

  /**
   * Whether its inbox row is in a database or schema that the application's {@code MessageContext}
   * has selected for it.
   */
  boolean isOfTenant;

  Pending(Received record) {
    this.record = record;
  }

  /** The record, which must be readable. That is true of every record that runs ahead. */
  Received.WithMessage readable() {
    return (Received.WithMessage) record;
  }
}
