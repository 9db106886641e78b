package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.List;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.hold.Culprit;
import org.outboxconnect.connect.internal.delivery.gate.Receipt;
import org.outboxconnect.connect.internal.delivery.policy.Observation;

/**
 * One connection to the database, from which a {@link Relay} reads records until the first failure.
 */
interface SlotSession extends AutoCloseable {

  /** Connects to the database, without starting to stream. */
  interface Opener {
    SlotSession open() throws SQLException;
  }

  /** Checks the database, and begins to read. */
  void start() throws SQLException, InterruptedException;

  /** Returns the next records, or none after a short wait. */
  List<SourceRecord> poll() throws SQLException, InterruptedException;

  /** Notes that the last poll's records have been queued for sending. */
  default void sent(List<SourceRecord> records, Receipt receipt) throws SQLException {}

  /** Returns how the record's event would be retried if the task parked it. */
  default Observation.Parking parkingOf(SourceRecord record) {
    return Observation.Parking.FINAL;
  }

  /** Parks a record that has caused the task to fail, if the session can hold events. */
  default void park(SourceRecord record, Culprit culprit) {}

  /** Notes that Connect has stored offsets. Any thread may call it. */
  default void commit() {}

  /** Ends the session after a failure. */
  void abort();

  /** Records what Kafka has acknowledged, and ends the session. */
  @Override
  void close();
}
