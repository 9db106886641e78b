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
   * @param isOffsetStale whether spilled changes were waiting when a session began with the offset
   *     that is still stored, so that this offset may not cover them
   * @param inheritedUntil the changes up to this number were spilled on another PostgreSQL cluster,
   *     before the database moved to this cluster
   * @param lastSpilled the end of the last spilled transaction
   */
  record State(
      String installation, boolean isOffsetStale, long inheritedUntil, Position lastSpilled) {}

  /**
   * A spilled message of pgoutput.
   *
   * @param relation pgoutput's message that describes the row's table; null for a logical decoding
   *     message
   * @param change pgoutput's message with the change itself; null for a heartbeat
   */
  @SuppressWarnings(
      "ArrayRecordComponent") // The arrays do no harm, because rows are never compared.
  record Row(
      long sequence,
      long lsn,
      Position.Transaction transaction,
      byte @Nullable [] relation,
      byte @Nullable [] change) {}

  /**
   * The result of a deletion.
   *
   * @param until the last deleted sequence number; it is less than requested if the requested range
   *     ends in the middle of a group of changes that share one LSN
   */
  record Deleted(long until, long events) {}

  State state();

  /** The number of the first change of a position's transaction, if that is spilled. */
  OptionalLong sequenceOf(Position position) throws SQLException;

  /** The next changes after a number. It throws if a spill has run since the session began. */
  List<Row> page(long afterSequence) throws SQLException;

  Deleted delete(long afterSequence, long untilSequence) throws SQLException;
}
