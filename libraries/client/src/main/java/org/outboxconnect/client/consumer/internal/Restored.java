package org.outboxconnect.client.consumer.internal;

/**
 * Thrown to roll back the current transaction when the database has lost changes that the consumer
 * committed earlier. Such a loss means that the database was restored or has failed over. The
 * consumer then has to read the affected records again. It determines the offsets at which to
 * resume when it begins its next batch of records.
 */
public final class Restored extends Stopped {
  private static final long serialVersionUID = 1L;
}
