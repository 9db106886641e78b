package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Flag;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.change.Position;

/**
 * Gives the CDC relay access to the fallback rows. Writers leave these rows in the outbox tables
 * when they cannot rely on the slot.
 *
 * <p>Each fallback row is marked by a <i>flag</i>. A {@link Flag} is a row of the table {@code
 * outbox_fallback} that identifies the fallback row and holds an LSN. The relay publishes the
 * fallback row before any change that the slot delivers at or after that LSN. The relay first reads
 * the flags, then reads and sends the fallback rows, and finally deletes the flags.
 */
public interface FallbackStore {

  /**
   * The number of rows that can be read together without checking their sizes. That many rows fit
   * into the heap even if each payload has 900 kB.
   */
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
   * Returns the oldest flags, up to a limit.
   *
   * @param inFlight the number of flags whose rows the relay is already sending. These flags have
   *     not been deleted yet, so this method returns them again. The method raises its limit by
   *     this number, so that the result still has room for new flags
   */
  Flags flags(int inFlight) throws SQLException;

  /**
   * Returns the first flags of the list, limited so that their fallback rows fit into the heap
   * together. The result has at least one flag.
   */
  default List<Flag> page(OutboxName table, List<Flag> flags) throws SQLException {
    return flags.subList(0, Math.min(flags.size(), ROWS_OF_ANY_SIZE));
  }

  /**
   * Reads the rows of these flags, and returns a record for each row that is still unpublished.
   * Every record gets the given offset.
   */
  Map<Flag, SourceRecord> read(OutboxName table, List<Flag> flags, Position offset)
      throws SQLException;

  /**
   * Deletes the flags. The fallback row of each flag is either deleted too, or marked as published.
   */
  void delete(List<Flag> flags) throws SQLException;
}
