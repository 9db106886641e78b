package org.outboxconnect.client.consumer.internal;

/**
 * Thrown to abandon the records of a batch that have not been processed yet, for example after a
 * {@link Stop} request. This is not a failure of any record.
 */
public class Stopped extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** Creates the exception without a stack trace. */
  public Stopped() {
    super("stopped", null, false, false);
  }
}
