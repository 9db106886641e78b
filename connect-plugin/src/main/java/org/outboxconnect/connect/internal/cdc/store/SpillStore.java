package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;

/** The changes that {@code outboxctl spill} has moved out of the slot, in the slot's order. */
public interface SpillStore {

  /**
   * What a {@code Session} of the relay, which is one connection to the slot, finds when it begins.
   *
   * @param isOffsetStale whether spilled changes were waiting when a session began with the offset that is still stored, so that this offset may not cover them
   * @param inheritedUntil the changes up to this number were spilled on another cluster
   * @param lastSpilled the end of the last spilled transaction
   */
  record State(
      String installation, boolean isOffsetStale, long inheritedUntil, Position lastSpilled) {}

  /**
   * A spilled message of pgoutput.
   *
   * @param relation null for a logical decoding message
   * @param change null for a heartbeat
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Row(
      long sequence,
      long lsn,
      Position.Transaction transaction,
      byte @Nullable [] relation,
      byte @Nullable [] change) {}

  /**
   * The result of a deletion.
   *
   * @param until the last deleted sequence number; less than requested if the next change shares
   *     its LSN with the last ones
   */
  record Deleted(long until, long events) {}

  State state();

  /** The number of the first change of a position's transaction, if that is spilled. */
  OptionalLong sequenceOf(Position position) throws SQLException;

  /** The next changes after a number. It throws if a spill has run since the session began. */
  List<Row> page(long afterSequence) throws SQLException;

  Deleted delete(long afterSequence, long untilSequence) throws SQLException;
}
