package org.outboxconnect.storeadmin.internal;

import org.outboxconnect.contract.internal.Hinted;

/**
 * Reports that an administrative operation has failed. The message includes a hint on what to do,
 * and never contains payloads or secrets.
 */
public final class StoreAdminException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** What has failed. */
  public enum Kind {
    /** The URL or a name is invalid, or a driver is missing. */
    INPUT,
    /** The connection has failed. */
    UNREACHABLE,
    /** The user, the password or the database's name is wrong. */
    LOGIN,
    /** The operation has failed or was refused. */
    REFUSED,
    /** The server answers, but too few replicas confirm its writes. */
    NOT_REPLICATING
  }

  private final Kind kind;
  private final Hinted hinted;

  /** Creates an exception with a problem and what to do about it. */
  public StoreAdminException(Kind kind, String problem, String hint) {
    super(new Hinted(problem, hint).message());
    this.kind = kind;
    this.hinted = new Hinted(problem, hint);
  }

  /** Creates an exception for an invalid URL or name. */
  public StoreAdminException(IllegalArgumentException invalid) {
    this(Kind.INPUT, Hinted.of(invalid).problem(), Hinted.of(invalid).hint());
  }

  /** What has failed. */
  public Kind kind() {
    return kind;
  }

  /** The message without its hint. */
  public String problem() {
    return hinted.problem();
  }

  /** What to do; empty if that is unknown. */
  public String hint() {
    return hinted.hint();
  }
}
