package org.outboxconnect.document.internal;

import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.storeadmin.StoreAdminException;

/** Why an operation of a store has failed. */
public enum Failure {
  UNAVAILABLE(
      StoreException.Kind.TRANSIENT,
      StoreAdminException.Kind.UNREACHABLE,
      "check that the server runs, and its address in the URL"),
  LOGIN(StoreException.Kind.PERMANENT, StoreAdminException.Kind.LOGIN, "check the credentials"),
  NO_CREDENTIALS(
      StoreException.Kind.TRANSIENT,
      StoreAdminException.Kind.LOGIN,
      "provide credentials where the vendor's SDK looks for them"),
  DENIED(
      StoreException.Kind.UNUSABLE,
      StoreAdminException.Kind.REFUSED,
      "check the login, and grant the privileges that outboxctl install --print-sql lists"),
  MISSING(
      StoreException.Kind.UNUSABLE,
      StoreAdminException.Kind.REFUSED,
      "check the URL and the outbox's name, and run outboxctl install; with --print-sql it prints the indexes"),
  /** Transient, because a retry cannot lose an event. */
  OTHER(
      StoreException.Kind.TRANSIENT,
      StoreAdminException.Kind.REFUSED,
      "if this repeats, check the store's health and capacity");

  private final StoreException.Kind forRelay;
  private final StoreAdminException.Kind forTools;
  private final String hint;

  Failure(StoreException.Kind forRelay, StoreAdminException.Kind forTools, String hint) {
    this.forRelay = forRelay;
    this.forTools = forTools;
    this.hint = hint;
  }

  /** An exception that this module or a store has classified itself. */
  public static final class Known extends RuntimeException {
    private static final long serialVersionUID = 1L;
    final Failure failure;

    /** The message is a sentence without its full stop, or has its own hint. */
    public Known(Failure failure, String message) {
      super(message);
      this.failure = failure;
    }
  }

  /** For a collection that an installation would take over, and whose data it could expire. */
  public static Known foreign(String name) {
    return new Known(
        OTHER,
        "[%s] exists, but Outbox Connect has not created it. [Hint: rename it, or choose another database or outbox name]"
            .formatted(name));
  }

  StoreException forRelay(String cause) {
    return new StoreException(forRelay, explain(cause), null);
  }

  StoreAdminException forTools(Address address, String cause) {
    return new StoreAdminException(
        forTools, "Cannot use %s: %s".formatted(address, explain(cause)));
  }

  private String explain(String message) {
    return message.contains("[Hint:")
        ? message
        : "%.600s. [Hint: %s]".formatted(message.replaceFirst("\\.$", ""), hint);
  }
}
