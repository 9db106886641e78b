package org.outboxconnect.monitor.internal.canary;

import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.Reading;

/** Writes a transactional logical decoding message to the WAL of a PostgreSQL server. */
@FunctionalInterface
public interface MessageWriter {

  /**
   * Writes one message.
   *
   * @return the message's LSN, or the reason why the message could not be written
   */
  Reading<Lsn> emit(String prefix, String text);
}
