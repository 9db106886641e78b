package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;

/** A {@link ChangeStream} that can never keep its reader waiting. */
public interface LiveChanges extends AutoCloseable {

  /** Returns the changes that have arrived, and waits for at most the given time if none has. */
  List<SourceRecord> poll(long maxMillis) throws SQLException, InterruptedException;

  /** Lets the slot advance to the commit LSN of a position. Any thread may call it. */
  void confirm(Position position) throws SQLException, InterruptedException;

  @Override
  void close();
}
