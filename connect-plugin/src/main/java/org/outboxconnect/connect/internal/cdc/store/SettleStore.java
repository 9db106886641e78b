package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.connect.internal.cdc.change.RowKey;

/**
 * Settles the rows of delivered events. To <i>settle</i> a row is to mark it as published, or to
 * delete it. Threads may share an instance.
 */
public interface SettleStore {

  /**
   * Settles rows, except those whose events are held. If a row cannot be settled yet, the database
   * remembers it, so that it is not sent again.
   *
   * @return false if nothing is certain, because a table of the installation was locked
   */
  boolean settle(List<RowKey> rows) throws SQLException;

  /** Settles some of the rows that were delivered earlier, and returns whether more are ready. */
  boolean tidy() throws SQLException;
}
