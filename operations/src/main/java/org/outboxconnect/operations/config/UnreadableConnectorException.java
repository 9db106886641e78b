package org.outboxconnect.operations.config;

import org.outboxconnect.contract.internal.Hinted;

/**
 * Thrown if a connector's configuration cannot be read, because it is not valid JSON or is not a
 * JSON object. The message gives the position of a syntax error, but never quotes the
 * configuration, which may contain secrets. The JSON parser's exception is not attached as the
 * cause, because its message could quote the configuration.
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
