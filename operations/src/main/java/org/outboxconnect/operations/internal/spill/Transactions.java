package org.outboxconnect.operations.internal.spill;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.postgresql.internal.replication.PgOutput;

/**
 * Turns the messages of pgoutput into committed transactions, for the command {@code outboxctl
 * spill}. A <i>spill</i> moves the changes of a stalled slot into a table.
 *
 * <p>With version 1 of the pgoutput protocol, the server buffers a large transaction on its own
 * disk until the commit, even if the transaction contains no event. With version 2, the server
 * <i>streams</i> such a transaction: it sends the changes in blocks, before it knows whether the
 * transaction will commit. Each streamed change names its subtransaction. This class reads version
 * 2, and buffers the streamed changes until their transaction commits or rolls back. It converts
 * the changes to the format of version 1, because the connectors, which later read the spilled
 * changes, expect that format.
 */
final class Transactions implements AutoCloseable {

  /**
   * The query that returns those of the given transaction IDs whose transactions were rolled back.
   * The given IDs have 32 bits, but {@code pg_xact_status} takes 64-bit IDs. The query therefore
   * converts each ID to the 64-bit value that has the same low 32 bits and is nearest to the
   * server's newest transaction ID.
   */
  private static final String ROLLED_BACK =
      """
      SELECT id FROM unnest(?::bigint[]) AS id, CAST(pg_snapshot_xmax(pg_current_snapshot())::text AS bigint) AS newest
      WHERE pg_xact_status((newest + ((id - newest + 2147483648) & 4294967295) - 2147483648)::text::xid8) = 'aborted'
      """;

  /**
   * Identifies a transaction by its ID, its commit time in microseconds and its end LSN. After a
   * spill was interrupted, the slot can send a transaction that is already stored. The next spill
   * recognizes that transaction by comparing all three values, because an equal end LSN alone would
   * not prove that it is the same transaction.
   */
  record Identity(long id, long micros, long endLsn) {}

  /**
   * A committed transaction, with those of its changes that may be events. The caller must close
   * this object to release the buffered changes.
   */
  record Committed(Identity identity, Pending changes) implements AutoCloseable {

    long walBytes() {
      return changes.walBytesOfSubtransaction.values().stream().mapToLong(bytes -> bytes).sum();
    }

    void moveTo(Rows target) throws SQLException, IOException {
      changes.rows.drain(
          batch -> {
            for (Rows.Row row : batch) {
              if (changes.walBytesOfSubtransaction.containsKey(row.transactionId())) {
                target.add(new Rows.Row(row.change(), row.lsn(), identity.id, identity.micros));
              }
            }
          });
    }

    @Override
    public void close() throws IOException {
      changes.rows.close();
    }
  }

  /**
   * Thrown if a streamed transaction contains a logical decoding message. Unlike a streamed row,
   * such a message names only its top-level transaction, and not its subtransaction. So this class
   * cannot tell whether a rollback to a savepoint has undone the message. The caller must read the
   * slot again without streaming.
   */
  static final class UnknownOutcome extends Exception {
    private static final long serialVersionUID = 1;
  }

  static final class Pending {
    private final Rows rows = new Rows();

    /**
     * Maps the ID of each subtransaction to the bytes of WAL that storing its changes will write.
     * When the transaction commits, the subtransactions that were rolled back are removed from this
     * map.
     */
    private final Map<Long, Long> walBytesOfSubtransaction = new HashMap<>();

    private boolean hasStreamedMessages;
  }

  private final Connection store;
  private final Changes changes;
  private final Map<Long, Pending> open = new HashMap<>();
  private PgOutput.@Nullable Begin begun;

  /**
   * The ID of the transaction to which the current block of streamed changes belongs; null between
   * blocks.
   */
  private @Nullable Long streaming;

  Transactions(Connection store, String slot, String publication) {
    this.store = store;
    this.changes = new Changes(store, slot, publication);
  }

  /**
   * Whether the server is in the middle of sending a transaction that is not streamed. The server
   * sends such a transaction only after it has committed.
   */
  boolean isInCommitted() {
    return begun != null;
  }

  /**
   * Processes the next pgoutput message. If the message commits a transaction that has changes to
   * store, this method returns that transaction. In all other cases, it returns null.
   */
  @Nullable Committed read(ByteBuffer message, long lsn)
      throws SQLException, IOException, UnknownOutcome {
    ByteBuffer fields = message.duplicate();
    byte kind = fields.get();
    switch (kind) {
      case 'S' -> streaming = transactionId(fields);
      case 'E' -> streaming = null;
      case 'A' -> rollBack(transactionId(fields), transactionId(fields));
      case 'c' -> {
        long id = transactionId(fields);
        fields.get(); // Skip the flags.
        fields.getLong(); // Skip the LSN at which the commit record starts.
        long endLsn = fields.getLong();
        return commit(new Identity(id, fields.getLong() + PgOutput.POSTGRES_EPOCH_MICROS, endLsn));
      }
      // Skip an Origin message. The default branch would misread it, because that branch expects a
      // transaction ID in every message of a streamed block, and an Origin message never has one.
      case 'O' -> {}
      default -> {
        if (streaming == null) {
          return readWhole(message, lsn);
        }
        long subtransaction = transactionId(fields);
        ByteBuffer plain = ByteBuffer.allocate(1 + fields.remaining()).put(kind).put(fields).flip();
        keep(streaming, subtransaction, PgOutput.parse(plain), plain, lsn);
      }
    }
    return null;
  }

  private @Nullable Committed readWhole(ByteBuffer message, long lsn)
      throws SQLException, IOException, UnknownOutcome {
    PgOutput.Message parsed = PgOutput.parse(message);
    PgOutput.Begin current = begun;
    if (parsed instanceof PgOutput.Begin begin) {
      begun = begin;
    } else if (parsed instanceof PgOutput.Commit commit) {
      begun = null;
      long id = requireNonNull(current).transactionId();
      return commit(new Identity(id, current.commitMicros(), commit.endLsn()));
    } else if (current != null) {
      keep(current.transactionId(), current.transactionId(), parsed, message, lsn);
    } else { // A non-transactional message is treated as a transaction of its own, with the ID 0.
      keep(0, 0, parsed, message, lsn);
      return commit(new Identity(0, 0, lsn));
    }
    return null;
  }

  private void keep(
      long transaction, long subtransaction, PgOutput.Message parsed, ByteBuffer message, long lsn)
      throws SQLException, IOException {
    Changes.Change change = changes.select(parsed, message);
    if (change != null) {
      Pending pending = open.computeIfAbsent(transaction, id -> new Pending());
      Rows.Row row = new Rows.Row(change, lsn, subtransaction, 0);
      pending.rows.add(row);
      pending.walBytesOfSubtransaction.merge(subtransaction, row.walBytes(), Long::sum);
      pending.hasStreamedMessages |= streaming != null && parsed instanceof PgOutput.Emitted;
    }
  }

  /**
   * Discards the changes of a top-level transaction that was rolled back. This method ignores a
   * message that reports the rollback of a subtransaction. Such messages are unreliable, because
   * the server omits them for some large subtransactions. Instead, {@link #commit} asks the server
   * which subtransactions were rolled back.
   */
  private void rollBack(long transaction, long subtransaction) throws IOException {
    Pending pending = subtransaction == transaction ? open.remove(transaction) : null;
    if (pending != null) {
      pending.rows.close();
    }
  }

  private @Nullable Committed commit(Identity identity) throws SQLException, UnknownOutcome {
    Pending pending = open.get(identity.id);
    if (pending == null) {
      return null;
    } else if (pending.hasStreamedMessages) {
      throw new UnknownOutcome();
    }
    Set<Long> subtransactions = pending.walBytesOfSubtransaction.keySet();
    if (!subtransactions.equals(Set.of(identity.id))) {
      Queries.query(
              store,
              ROLLED_BACK,
              row -> row.getLong(1),
              (Object) subtransactions.stream().mapToLong(id -> id).toArray())
          .forEach(subtransactions::remove);
    }
    open.remove(identity.id);
    return new Committed(identity, pending);
  }

  private static long transactionId(ByteBuffer fields) {
    return Integer.toUnsignedLong(fields.getInt());
  }

  @Override
  public void close() throws IOException {
    for (Pending pending : open.values()) {
      pending.rows.close();
    }
  }
}
