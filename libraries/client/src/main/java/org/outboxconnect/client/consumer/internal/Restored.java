package org.outboxconnect.client.consumer.internal;

/**
 * Thrown to roll back a transaction that finds that the changes of an earlier, committed
 * transaction are missing. This means that the database was restored or has failed over, and the
 * next batch determines where to resume.
 */
public final class Restored extends Stopped {
  private static final long serialVersionUID = 1L;
}
