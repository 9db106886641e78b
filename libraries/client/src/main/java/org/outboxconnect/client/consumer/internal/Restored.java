package org.outboxconnect.client.consumer.internal;

/**
 * Rolls back a transaction that has found an earlier commit missing. The database was restored or
 * has failed over, and the next batch determines where to resume.
 */
public final class Restored extends Stopped {
  private static final long serialVersionUID = 1L;
}
