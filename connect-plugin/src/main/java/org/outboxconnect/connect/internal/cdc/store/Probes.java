package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;

/**
 * Checks that the rows of each outbox still arrive through the slot. The check runs in rounds. Each
 * round begins by sampling the sequence of each outbox, which shows how many rows were inserted. If
 * some of those rows may be missing from the slot, the round inserts a probe row into that outbox.
 * The check has no effect on the order of events.
 */
public interface Probes {

  /**
   * Begins a round of probes, unless the previous round is still open. Call this method before
   * writing a heartbeat, because the round ends only when a later heartbeat arrives through the
   * slot.
   */
  void beginRound() throws SQLException;

  /**
   * Notes that a row of an outbox has arrived through the slot. Returns true if the row is an
   * event, and false if it is a probe.
   */
  boolean noteRow(SourceRecord record, Position position);

  void noteHeartbeat(Position position);

  /**
   * Ends the round once the slot has delivered a heartbeat that was written after the round had
   * sampled the sequences.
   *
   * @throws RetriableException if a probe has not arrived through the slot. The caller must then
   *     confirm no further position to the slot.
   */
  void endRoundIfDue(long startLsn) throws SQLException;
}
