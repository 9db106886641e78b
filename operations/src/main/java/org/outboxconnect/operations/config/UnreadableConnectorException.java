package org.outboxconnect.operations.config;

import org.outboxconnect.contract.internal.Hinted;

/**
 * The text is no connector file: no JSON, or no object. The message says where, and never repeats
 * the text, which may hold secrets; for the same reason there is no cause.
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
