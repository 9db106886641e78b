package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.delivery.Receipt;

/**
 * The stream of changes that the CDC relay reads from the slot, starting at the slot's current
 * position. A stream lasts until the relay reconnects.
 */
public interface ChangeStream extends AutoCloseable {

  /**
   * Returns the next changes in the form of Debezium's change events, each with a {@link Position}
   * as its offset. If no change arrives within a short time, the list is empty.
   */
  List<SourceRecord> poll() throws SQLException, InterruptedException;

  /**
   * Whether the changes of the last poll come from another PostgreSQL cluster. That happens if
   * {@code outboxctl spill} has moved changes from the slot into a table, and the database has then
   * been moved to the current cluster. The spilled changes precede all changes of the current
   * cluster, whatever their LSNs are.
   */
  default boolean isInherited() {
    return false;
  }

  /**
   * Throws if the stream may have omitted a change of an outbox before the given moment. That can
   * happen if a table that Debezium's filter excludes has been added to the publication after the
   * filter was set up. The exception makes the task reconnect with a new filter, and the slot then
   * redelivers the omitted changes.
   */
  default void verify(Moment moment) throws SQLException {}

  /**
   * Gives the stream the {@link Receipt} that shows when Kafka has acknowledged the records of the
   * last poll. The receipt covers every change of that poll, except the changes that the relay has
   * held or dropped. Call this method before the next poll.
   */
  default void sent(Receipt receipt) {}

  /** Lets the slot advance to the commit LSN of a position. Any thread may call it. */
  void confirm(Position position) throws SQLException, InterruptedException;

  @Override
  void close();
}
