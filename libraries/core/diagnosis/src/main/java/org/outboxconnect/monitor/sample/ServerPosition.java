package org.outboxconnect.monitor.sample;

import static java.util.Objects.requireNonNull;

/**
 * A server's position in its WAL.
 *
 * @param standby whether it is in recovery
 * @param head its end of WAL, from which a slot's retained WAL is measured
 * @param decodable the LSN up to which decoding is possible; it excludes WAL that a standby has
 *     received but not replayed
 */
public record ServerPosition(boolean standby, Lsn head, Lsn decodable) {

  /** Refuses nulls. */
  public ServerPosition {
    requireNonNull(head, "head");
    requireNonNull(decodable, "decodable");
  }
}
