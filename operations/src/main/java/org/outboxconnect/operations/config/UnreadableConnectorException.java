package org.outboxconnect.operations.config;

import org.outboxconnect.contract.internal.Hinted;

/**
 * Thrown if a text is not a connector file, because it is not JSON or not an object. The message
 * gives the position and never repeats the text, which may contain secrets. For the same reason,
 * the exception has no cause.
 */
public final class UnreadableConnectorException extends RuntimeException implements Hinted.Failure {

  private static final long serialVersionUID = 1L;

  private final Hinted hinted;

  UnreadableConnectorException(String problem, String hint) {
    super(new Hinted(problem, hint).message());
    this.hinted = new Hinted(problem, hint);
  }

  @Override
  public Hinted hinted() {
    return hinted;
  }
}
