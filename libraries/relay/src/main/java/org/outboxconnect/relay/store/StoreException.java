package org.outboxconnect.relay.store;

import org.jspecify.annotations.Nullable;

/** A failed operation of a store. The message has a hint, and neither payloads nor secrets. */
public final class StoreException extends Exception {

  private static final long serialVersionUID = 1L;

  /** What it takes to continue. */
  public enum Kind {
    /** Only time, as after a restart of the database. */
    TRANSIENT,
    /** A usable outbox. A migration that is running may provide it. */
    UNUSABLE,
    /** An operator, as for a wrong password. */
    PERMANENT
  }

  private final Kind kind;

  /** Creates it with the driver's exception, if there is one. */
  public StoreException(Kind kind, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  /** What it takes to continue. */
  public Kind kind() {
    return kind;
  }
}
