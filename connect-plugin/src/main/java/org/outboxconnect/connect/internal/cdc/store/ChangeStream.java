package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.delivery.Receipt;

/** Decodes the slot from its current position on. A stream lasts until the relay reconnects. */
public interface ChangeStream extends AutoCloseable {

  /**
   * The next changes in the form of Debezium's change events, each with a {@link Position} as its
   * offset. It returns none after a short wait.
   */
  List<SourceRecord> poll() throws SQLException, InterruptedException;

  /**
   * Whether the changes of the last poll were spilled before the database moved to this PostgreSQL
   * cluster. Such changes precede all changes of this cluster, whatever their LSNs are.
   */
  default boolean isInherited() {
    return false;
  }

  /** Throws if the stream may have omitted a change of an outbox before this moment. */
  default void verify(Moment moment) throws SQLException {}

  /**
   * Takes the receipt that shows when Kafka has acknowledged the records of the last poll. It
   * covers every change of that poll, except those that are held or dropped. Call it before the
   * next poll.
   */
  default void sent(Receipt receipt) {}

  /** Lets the slot advance to the commit LSN of a position. Any thread may call it. */
  void confirm(Position position) throws SQLException, InterruptedException;

  @Override
  void close();
}
