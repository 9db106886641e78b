package org.outboxconnect.internal.url;

/** A database URL or {@code PG*} variable is unusable. The message never quotes a value. */
public final class InvalidUrlException extends IllegalArgumentException {

  private static final long serialVersionUID = 1L;

  private final String found;
  private final String hint;

  /** Creates an exception from a noun phrase for the fault and an instruction to fix it. */
  public InvalidUrlException(String found, String hint) {
    super("Expected a PostgreSQL URL, found %s. [Hint: %s]".formatted(found, hint));
    this.found = found;
    this.hint = hint;
  }

  /** The fault, as a noun phrase. */
  public String found() {
    return found;
  }

  /** How to fix it. */
  public String hint() {
    return hint;
  }
}
