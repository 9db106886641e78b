package org.outboxconnect.monitor.internal.run;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if the monitor cannot run with the given settings on this machine. Nothing has been
 * started; the message names the setting and says what to do.
 */
public final class StartException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  StartException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
