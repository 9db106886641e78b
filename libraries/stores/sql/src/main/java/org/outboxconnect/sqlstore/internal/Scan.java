package org.outboxconnect.sqlstore.internal;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.StoreSession.Query;
import org.outboxconnect.sql.internal.Sql;

/**
 * Chooses the events that the polling relay sends next, without loading their payloads and headers.
 *
 * <p>An event can commit after another event that has a higher position. A scan can still keep the
 * order within an aggregate: once a statement has seen an event, the earlier events of the same
 * aggregate have committed. That statement and every later statement can therefore see them.
 */
interface Scan {

  /** The cursor before the first read. */
  long START = Long.MIN_VALUE;

  /**
   * Finds up to {@code wanted} events. Pass the {@link Found#cursor} of the previous result as
   * {@code cursor}, or a lower position.
   */
  Found next(Sql sql, Query query, int wanted, long cursor) throws SQLException;

  /**
   * The result of a scan.
   *
   * @param events the chosen events, in the order of their positions
   * @param heldBack the events that the query excludes because they have to wait, and whose rows
   *     are not yet marked as <i>held</i>. That mark lets later scans skip them.
   * @param cursor the position up to which the scans have seen all held events
   */
  record Found(List<Event> events, List<Event> heldBack, long cursor, boolean isLast) {}
}
