package org.outboxconnect.storeadmin;

/** A failed administrative operation. The message has a hint, and neither payloads nor secrets. */
public final class StoreAdminException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** What has failed. */
  public enum Kind {
    /** The URL, a name or a missing driver. */
    INPUT,
    /** The connection. */
    UNREACHABLE,
    /** The user, the password or the database's name. */
    LOGIN,
    /** The operation. */
    REFUSED
  }

  private final Kind kind;

  /** Creates it. */
  public StoreAdminException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  /** What has failed. */
  public Kind kind() {
    return kind;
  }
}
