package org.outboxconnect.spring.internal.inbox;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a payload cannot be deserialized into the listener's parameter. The cause is kept,
 * because the consumer's failure policy inspects it. If the cause shows that a service such as a
 * schema registry is down, the consumer waits for that service. The cause's message may quote the
 * payload, so the cause is not recorded in tracing spans.
 */
final class DeserializationFailure extends IllegalArgumentException {

  private static final long serialVersionUID = 1L;

  DeserializationFailure(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /**
   * Returns a deserialization failure without its cause, for recording in a span. Any other failure
   * is returned unchanged.
   */
  static Throwable redact(Throwable failure) {
    if (!(failure instanceof DeserializationFailure)) {
      return failure;
    }
    Throwable copy = new IllegalArgumentException(failure.getMessage());
    copy.setStackTrace(failure.getStackTrace());
    return copy;
  }
}
