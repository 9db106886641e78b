package org.outboxconnect.client.consumer.internal;

/** Abandons the unfinished part of a batch. This is not a failure of any record. */
public class Stopped extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** Creates the exception without a stack trace. */
  public Stopped() {
    super("stopped", null, false, false);
  }
}
