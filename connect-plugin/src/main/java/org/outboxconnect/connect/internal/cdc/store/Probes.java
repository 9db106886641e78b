package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;

/**
 * Checks that the rows of each outbox still arrive through the slot. The check has no effect on the
 * order of events.
 *
 * <p>The check runs in rounds. A round begins by reading the current value of each outbox table's
 * sequence, which shows how many rows were inserted. The round ends when a heartbeat that was
 * written after that read arrives through the slot. If some of an outbox's rows may be missing at
 * that point, the relay inserts a test row, the <i>probe</i>, into that outbox. The probe has to
 * arrive through the slot by the end of the next round.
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
   * @throws RetriableException if the previous round's probe has not arrived through the slot. The
   *     slot may then have skipped events too, so the caller must confirm no further position to
   *     the slot.
   */
  void endRoundIfDue(long startLsn) throws SQLException;
}
