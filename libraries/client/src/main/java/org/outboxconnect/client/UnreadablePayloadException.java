package org.outboxconnect.client;

/**
 * Thrown when a payload cannot be read, and a retry would not help. One cause is that text was
 * requested from a binary payload. Another is that a payload in a {@link PayloadStore}, such as S3,
 * is missing, archived or altered, or lies outside the store's configured location. If this
 * exception is among the causes of a handler's failure, the consumer dead-letters the record at
 * once, with reason {@code unreadable}.
 */
public final class UnreadablePayloadException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception. The problem is logged and stored with the dead letter, so it must not
   * quote the payload.
   */
  public UnreadablePayloadException(String problem) {
    super(problem);
  }
}
