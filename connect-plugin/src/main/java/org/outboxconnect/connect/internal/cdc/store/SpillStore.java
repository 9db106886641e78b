package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;

/**
 * The changes that {@code outboxctl spill} has moved out of the slot. Each change has a sequence
 * number, and these numbers follow the order that the changes had in the slot.
 */
public interface SpillStore {

  /**
   * The state of the spilled changes at the start of a session. A session (the class {@code
   * Session}) is one connection of the relay to the slot.
   *
   * <p>The relay normally uses the offset that Connect has stored to skip changes that it has
   * already sent. But suppose that a session begins while spilled changes are still waiting, and
   * that the stored offset is X. Even if X points at a later change, the relay must not conclude
   * that the spilled changes were sent. The database therefore records X as <i>stale</i>. X remains
   * stale in later sessions, until Connect stores a different offset.
   *
   * @param installation the database schema in which the spilled changes are stored
   * @param isOffsetStale whether the offset that Connect has stored is stale
   * @param inheritedUntil the sequence number of the last change that was spilled on another
   *     PostgreSQL cluster, before the database moved to this cluster
   * @param lastSpilled the end of the last spilled transaction
   */
  record State(
      String installation, boolean isOffsetStale, long inheritedUntil, Position lastSpilled) {}

  /**
   * One spilled change, in the binary format of PostgreSQL's output plugin pgoutput.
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
   * @param until the sequence number up to which the changes were deleted. Changes that share an
   *     LSN are only deleted together. If the requested range ends in the middle of such a group,
   *     the deletion stops before the group
   */
  record Deleted(long until, long events) {}

  State state();

  /**
   * Finds the transaction that contains the given position, and returns the sequence number of that
   * transaction's first change. The result is empty if the transaction is not among the spilled
   * changes.
   */
  OptionalLong sequenceOf(Position position) throws SQLException;

  /**
   * Returns the next changes after a sequence number. Throws if {@code outboxctl spill} has run
   * since the session began.
   */
  List<Row> page(long afterSequence) throws SQLException;

  Deleted delete(long afterSequence, long untilSequence) throws SQLException;
}
