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

  /** A moment, and whether the slot may have had fallback rows to publish after it. */
  record Observation(Moment moment, boolean hasFallbackRows) {}

  /**
   * The first flags, in the order of their writes.
   *
   * @param completeUntil an LSN below which no committed flag is missing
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

  /** Throws {@link InactiveSlotException} unless the slot is being read. */
  Observation observe() throws SQLException;

  /**
   * Returns the first flags. {@code inFlight} is the number of flags whose rows are being sent.
   * Those flags are still in the table, so this method reads that many flags in addition to its
   * usual number.
   */
  Flags flags(int inFlight) throws SQLException;

  /**
   * Returns as many flags from the start of the list as have rows that fit into the heap together,
   * but at least one flag.
   */
  default List<Flag> page(Flag.Table table, List<Flag> flags) throws SQLException {
    return flags.subList(0, Math.min(flags.size(), ROWS_OF_ANY_SIZE));
  }

  /** The record of each flagged row that is still unpublished, with the given offset. */
  Map<Flag, SourceRecord> read(Flag.Table table, List<Flag> flags, Position offset)
      throws SQLException;

  /** Deletes the flags, and either deletes their rows or marks them as published. */
  void delete(List<Flag> flags) throws SQLException;
}
