package org.outboxconnect.sqlstore.internal;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.StoreSession.Query;
import org.outboxconnect.sql.internal.Sql;

/**
 * Chooses the events that the polling relay sends next, without loading their payloads and headers.
 *
 * <p>An event's <i>position</i> is the number that the database assigns to its row on insert.
 * Events do not always commit in the order of their positions, so an event can appear below a
 * position that a scan has already read.
 *
 * <p>A scan can still keep the order within an aggregate, provided that writers lock the aggregate
 * before they write an event. Suppose that event A is written before event B of the same aggregate.
 * Because of the lock, A commits before B is inserted. So if an SQL statement sees B, that
 * statement and every later statement can also see A. A scan that has found B can therefore always
 * find A too, and return A first.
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
   *     parked event. The relay marks the rows of these events as <i>held</i>, so that later scans
   *     can skip them. The list omits events whose rows already have that mark.
   * @param cursor the cursor to pass to the next call of {@link Scan#next}. The scans so far have
   *     seen every held event at or below this position, so the next scan may skip those events.
   * @param isLast true if the scan has reached the end of the outbox, and has found no events to
   *     send beyond those in {@code events}
   */
  record Found(List<Event> events, List<Event> heldBack, long cursor, boolean isLast) {}
}
