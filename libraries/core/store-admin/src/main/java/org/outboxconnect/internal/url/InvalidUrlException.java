package org.outboxconnect.internal.url;

import org.outboxconnect.contract.internal.InvalidInputException;

/** A database URL or {@code PG*} variable is unusable. The message never quotes a value. */
public final class InvalidUrlException extends InvalidInputException {

  private static final long serialVersionUID = 1L;

  private final String found;

  /**
   * Creates an exception. {@code found} names the fault with a noun phrase, such as "an invalid
   * port", and {@code hint} says how to fix it.
   */
  public InvalidUrlException(String found, String hint) {
    super("The database URL has " + found, hint);
    this.found = found;
  }

  /** The fault, as a noun phrase. */
  public String found() {
    return found;
  }
}
