package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;

/**
 * Checks that the rows of each outbox still arrive through the slot. The check does not affect the
 * order in which events are published.
 *
 * <p>The check runs in rounds. A round begins by reading the current value of each outbox table's
 * sequence, which shows how many rows were inserted. The relay then writes a heartbeat, and the
 * round ends when that heartbeat, or a later one, arrives through the slot. If fewer rows of an
 * outbox have arrived than its sequence suggests, the slot may have skipped rows. To find out, the
 * relay can insert a test row, the <i>probe</i>, into that outbox. The probe has to arrive through
 * the slot by the end of the next round.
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
   * Ends the round if the slot has delivered a heartbeat that was written after {@link #beginRound}
   * read the sequences.
   *
   * @throws RetriableException if the previous round's probe has not arrived through the slot. The
   *     slot may then have skipped events too, so the caller must confirm no further position to
   *     the slot.
   */
  void endRoundIfDue(long startLsn) throws SQLException;
}
