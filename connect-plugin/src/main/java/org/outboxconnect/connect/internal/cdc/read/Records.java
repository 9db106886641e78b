package org.outboxconnect.connect.internal.cdc.read;

import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.Baseline;

/** The ordered sequence of records that one session of the relay reads. */
public interface Records {

  /**
   * Returns the next records, or none after a short wait. Before the next call, the caller queues
   * each of them for sending, or stores it as a held event.
   *
   * @param outboxes the registered outboxes, as {@code schema.table}
   */
  List<SourceRecord> next(Set<String> outboxes) throws SQLException, InterruptedException;

  /**
   * Returns the position of the last record that was created from a change of the slot. A record
   * without a position of its own, such as a held event that is sent later, gets it as its offset.
   *
   * <p>Once Connect has committed that offset, a restarted task assumes that the relay has dealt
   * with all changes up to the position. Use the position only when every record that {@link #next}
   * has returned has been passed on for sending or stored as a held event.
   */
  Position previous();

  /** The baselines of the outboxes whose pending rows are read from their tables. */
  List<Baseline> baselines();
}
