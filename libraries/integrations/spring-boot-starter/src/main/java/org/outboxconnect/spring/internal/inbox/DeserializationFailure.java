package org.outboxconnect.spring.internal.inbox;

import org.jspecify.annotations.Nullable;

/**
 * A payload could not be turned into the listener's parameter. The cause decides whether to wait,
 * but its message may quote the payload, so it is not exported.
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
