package org.outboxconnect.client.consumer;

/**
 * Ends the work on a batch, on request or because the database has lost transactions. What is
 * finished stays so.
 */
final class Stopped extends RuntimeException {

  private static final long serialVersionUID = 1L;

  Stopped() {
    super("stopped", null, false, false);
  }
}
