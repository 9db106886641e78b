package org.outboxconnect.client.consumer.internal;

import org.jspecify.annotations.Nullable;

/**
 * The unsuccessful attempts on one record, as stored in {@code inbox_attempt}.
 *
 * @param lastError how the last attempt failed; null if there was no attempt, or if the process
 *     crashed during it
 */
public record RetryState(int attempts, @Nullable String lastError) {
  /**
   * The state of a record that has no row in {@code inbox_attempt}, so no attempt has been counted.
   */
  public static final RetryState UNTRIED = new RetryState(0, null);
}
