package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** The CDC relay's database operations that concern the replication slot. */
public interface SlotStore {

  Moment now() throws SQLException;

  /**
   * Moves the slot to an LSN without decoding it, unless it is in use or unusable. That can take
   * long, but does not block other methods.
   */
  void advance(long lsn) throws SQLException;

  /**
   * Drops the slot if it is invalidated or lacks its WAL, and creates it if it is missing and its
   * publication works. The creation waits for all open transactions of the server, but does not
   * block other methods.
   */
  void repair() throws SQLException;

  /** Records why the stream does not deliver, or with null that it delivers again. */
  void reportObstacle(@Nullable String reason) throws SQLException;

  void reportGap(String reason) throws SQLException;
}
