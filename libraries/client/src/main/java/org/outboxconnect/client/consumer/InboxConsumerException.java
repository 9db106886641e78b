package org.outboxconnect.client.consumer;

import org.jspecify.annotations.Nullable;

/**
 * A consumer or a redrive cannot continue without outside intervention. Nothing is lost:
 * uncommitted records are redelivered after the next start. The message contains no record content.
 */
public final class InboxConsumerException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** Creates the exception. The message must not quote a record. */
  public InboxConsumerException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
