package org.outboxconnect.client.consumer;

import org.jspecify.annotations.Nullable;

/**
 * A consumer, or a redrive, can't go on without a change from outside. Nothing is lost: what is not
 * committed comes again after the next start. The message holds no content of records.
 */
public final class InboxConsumerException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** Creates the exception. The message must not quote a record. */
  public InboxConsumerException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
