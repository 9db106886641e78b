package org.outboxconnect.client.consumer.internal;

/**
 * Thrown to roll back the current transaction when the database has lost changes that the consumer
 * committed earlier. Such a loss means that the database was restored or has failed over. When the
 * consumer begins its next batch of records, it determines the offsets at which to resume.
 */
public final class Restored extends Stopped {
  private static final long serialVersionUID = 1L;
}
