package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;

/**
 * Checks that the stream still carries the rows of each outbox. The check runs in rounds: each
 * round samples the outboxes, and inserts a probe row into those whose rows may be missing. It has
 * no effect on the order of events.
 */
public interface Probes {

  /**
   * Begins a round of probes, unless the previous round is still open. Call it before writing a
   * heartbeat.
   */
  void beginRound() throws SQLException;

  /** Notes a row of an outbox, and returns whether it is an event rather than a probe. */
  boolean noteRow(SourceRecord record, Position position);

  void noteHeartbeat(Position position);

  /**
   * Ends the round once the stream has delivered a heartbeat that was written after the round's
   * samples.
   *
   * @throws RetriableException if a probe has not arrived through the slot. The caller must then
   *     confirm no further position to the slot.
   */
  void endRoundIfDue(long startLsn) throws SQLException;
}
