package org.outboxconnect.relay.store;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when an operation on the outbox's database fails. The message includes a hint on how to
 * fix the problem. It contains neither payloads nor secrets.
 */
public final class StoreException extends Exception {

  private static final long serialVersionUID = 1L;

  /** Classifies a failure by what the relay needs in order to continue. */
  public enum Kind {
    /** The failure ends by itself. For example, the database is restarting. */
    TRANSIENT,
    /**
     * The outbox is not usable, for example because its table or a privilege is missing. A
     * migration that is running may fix that.
     */
    UNUSABLE,
    /** An operator has to fix the cause, such as a wrong password. */
    PERMANENT
  }

  private final Kind kind;

  /** Creates an exception whose cause is the driver's exception, if there is one. */
  public StoreException(Kind kind, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  /** Returns what the relay needs in order to continue. */
  public Kind kind() {
    return kind;
  }
}
