package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Flag;
import org.outboxconnect.connect.internal.cdc.change.Position;

/**
 * The rows that writers have left in the outboxes, because they could not rely on the slot. Each of
 * these fallback rows has a {@link Flag}, which is its entry in {@code outbox_fallback}.
 */
public interface FallbackStore {

  /** The number of rows that fit into the heap even if each payload has 900 kB. */
  int ROWS_OF_ANY_SIZE = 32;

  /**
   * The result of {@link FallbackStore#observe}: the state of the server at the moment of the
   * check, and whether the slot's relay may have fallback rows to publish.
   */
  record Observation(Moment moment, boolean hasFallbackRows) {}

  /**
   * The oldest flags, in the order in which they were written.
   *
   * @param completeUntil the LSN up to which the list is complete: it contains every committed flag
   *     with a lower LSN
   */
  record Flags(List<Flag> flags, long completeUntil) {}

  /**
   * Thrown if the slot is inactive on this server. Either the replication stream has ended, or it
   * is connected to a different server.
   */
  final class InactiveSlotException extends SQLException {
    private static final long serialVersionUID = 1;

    public InactiveSlotException(String slot) {
      super("Slot [%s] is no longer being read".formatted(slot), "08006");
    }
  }

  /**
   * Checks whether there may be fallback rows to publish. Throws {@link InactiveSlotException}
   * unless the slot is being read.
   */
  Observation observe() throws SQLException;

  /**
   * Returns a limited number of the oldest flags. {@code inFlight} is the number of flags whose
   * rows are being sent. Those flags are still in the table, so this method reads that many flags
   * in addition to its usual number.
   */
  Flags flags(int inFlight) throws SQLException;

  /**
   * Shortens a list of flags so that their rows fit into the heap together. The result is the start
   * of the list, and has at least one flag.
   */
  default List<Flag> page(Flag.Table table, List<Flag> flags) throws SQLException {
    return flags.subList(0, Math.min(flags.size(), ROWS_OF_ANY_SIZE));
  }

  /**
   * Reads the rows of these flags, and returns a record for each row that is still unpublished.
   * Every record gets the given offset.
   */
  Map<Flag, SourceRecord> read(Flag.Table table, List<Flag> flags, Position offset)
      throws SQLException;

  /** Deletes the flags, and either deletes their rows or marks them as published. */
  void delete(List<Flag> flags) throws SQLException;
}
