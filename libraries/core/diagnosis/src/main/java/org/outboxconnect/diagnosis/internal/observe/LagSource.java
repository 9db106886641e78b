package org.outboxconnect.diagnosis.internal.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.outboxconnect.diagnosis.internal.sample.Lsn;

/** Provides the age of the WAL that a slot has not confirmed. */
@FunctionalInterface
public interface LagSource {

  /**
   * Returns the age of the oldest WAL that the slot has not confirmed. For example, if the server's
   * end of WAL was at the LSN {@code confirmed} five minutes ago and then moved on, the age is five
   * minutes.
   *
   * @param confirmed the slot's confirmed LSN
   * @param head the server's end of WAL; on a standby, the last replayed LSN
   * @param now the time by the monitor's clock
   * @return zero if the slot has confirmed all WAL; empty if the monitor has not yet recorded where
   *     the server's WAL ended at any earlier time
   */
  Optional<Duration> lag(Lsn confirmed, Lsn head, Instant now);
}
