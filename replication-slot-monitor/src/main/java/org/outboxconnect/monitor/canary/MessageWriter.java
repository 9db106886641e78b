package org.outboxconnect.monitor.canary;

import org.outboxconnect.monitor.sample.Lsn;
import org.outboxconnect.monitor.sample.Reading;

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
