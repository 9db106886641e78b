package org.outboxconnect.client;

/**
 * A payload cannot be read, and a retry would not help: text was requested from a binary payload,
 * or a stored payload is missing, altered or not permitted. If it is among the causes of a
 * handler's failure, the consumer dead-letters the record at once, with reason {@code unreadable}.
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
