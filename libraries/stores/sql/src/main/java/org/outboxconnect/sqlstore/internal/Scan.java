package org.outboxconnect.sqlstore.internal;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.StoreSession.Query;
import org.outboxconnect.sql.internal.Sql;

/**
 * Chooses the events that the polling relay sends next, without loading their payloads and headers.
 *
 * <p>An event's <i>position</i> is the number that the database assigns to its row on insert. An
 * event can commit after another event that has a higher position. A scan can still keep the order
 * within an aggregate: once a statement has seen an event, the earlier events of the same aggregate
 * have committed. That statement and every later statement can therefore see them.
 */
interface Scan {

  /**
   * The cursor to pass to the first call of {@link #next}. A <i>cursor</i> is the position up to
   * which earlier scans have read.
   */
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
   * @param heldBack the events that were not chosen because they have to wait, for example behind a
   *     parked event. The list omits events whose rows are already marked as <i>held</i>. Once the
   *     relay has set that mark, later scans can skip the event.
   * @param cursor the cursor to pass to the next call of {@link Scan#next}. Up to this position,
   *     the scans have seen all events that are marked as held.
   */
  record Found(List<Event> events, List<Event> heldBack, long cursor, boolean isLast) {}
}
