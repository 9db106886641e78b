package org.outboxconnect.sqlstore.internal;

import static java.util.Objects.requireNonNullElse;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.EventRow;
import org.outboxconnect.relay.store.StoreSession.Batch;
import org.outboxconnect.relay.store.StoreSession.Query;
import org.outboxconnect.relay.store.StoreSettings;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.storeadmin.internal.ReplayHeaders;

/**
 * Reads batches of events for the polling relay. A {@link Scan} chooses the events. This class then
 * loads their content, such as payloads and headers, until the batch reaches its size limit.
 */
final class EventReader {

  /**
   * An event's size and its row, as {@link #load} returns them. The row is null if the event is
   * larger than the limit that was passed to {@code load}. For the first of the two queries in
   * {@link #content}, that limit is at most the batch's size limit divided by the number of events.
   */
  private record Measured(long bytes, @Nullable EventRow row) {}

  /**
   * The rows that fit into one batch. The requested events are taken in order until the batch is
   * full, and {@code covered} is the number of events that were taken. There can be fewer rows than
   * that, because an event has no row if it has been published or deleted since it was chosen.
   */
  private record Content(List<EventRow> rows, int covered) {}

  private final EventColumns columns;
  private final StoreSettings settings;
  private volatile Scan scan;
  private long cursor = Scan.START;

  /**
   * The maximum number of events in the next read. It doubles after each read whose events all fit
   * into the batch. Without this limit, the database could measure many payloads for which the
   * batch has no room.
   */
  private int limit = 100;

  EventReader(EventColumns columns, StoreSettings settings) {
    this.columns = columns;
    this.settings = settings;
    this.scan = new TableScan(columns);
  }

  /**
   * Uses a {@link LaneScan} if the outbox has lanes, and a {@link TableScan} if it does not. An
   * outbox has lanes if its table has the indexed column {@code lane}. That column groups the
   * unpublished events by their bucket (a group of aggregates), and by whether they have to wait,
   * for example behind a parked event. A schema upgrade can add the column while the relay runs.
   */
  void useLanes(boolean exist) {
    if (exist != hasLanes()) {
      scan = exist ? new LaneScan(columns.outbox(), columns) : new TableScan(columns);
      rescan();
    }
  }

  /** Whether this reader scans by lanes. Thread-safe. */
  boolean hasLanes() {
    return scan instanceof LaneScan;
  }

  void rescan() {
    cursor = Scan.START;
  }

  /**
   * Whether this reader uses a {@link LaneScan}, and its next read starts at the beginning of the
   * table.
   */
  boolean beginsScan() {
    return hasLanes() && cursor == Scan.START;
  }

  boolean hasReached(Event event) {
    return event.position() <= cursor;
  }

  Batch read(Sql sql, Query query) throws SQLException {
    List<EventRow> retries = content(sql, query.retries()).rows;
    if (query.limit() == 0) {
      return new Batch(retries, List.of(), true);
    }
    int wanted = Math.min(limit, query.limit());
    Scan.Found found = scan.next(sql, query, wanted, cursor);
    Content content = content(sql, found.events());
    boolean isCut = content.covered < found.events().size();
    limit = isCut ? content.covered : (int) Math.min(query.limit(), 2L * wanted);
    cursor = isCut ? found.events().get(content.covered - 1).position() : found.cursor();
    return new Batch(retries, content.rows, found.isLast() && !isCut, found.heldBack());
  }

  /**
   * Loads the content of as many events as fit into a batch. The first query measures all events,
   * and loads those that are no larger than an equal share of the batch. A second query loads the
   * larger events that still fit.
   */
  private Content content(Sql sql, List<Event> events) throws SQLException {
    long share =
        Math.min(settings.maxEventBytes(), settings.maxBatchBytes() / Math.max(1, events.size()));
    Map<String, Measured> found = load(sql, events, share);
    List<Event> longer = new ArrayList<>();
    int covered = 0;
    for (long bytes = 0; covered < events.size() && bytes < settings.maxBatchBytes(); covered++) {
      Measured one = found.get(events.get(covered).id());
      if (one != null && one.bytes <= settings.maxEventBytes()) {
        bytes += one.bytes;
        if (one.row == null) {
          longer.add(events.get(covered));
        }
      }
    }
    longer.forEach(event -> found.remove(event.id()));
    found.putAll(load(sql, longer, settings.maxEventBytes()));
    List<EventRow> rows = new ArrayList<>(covered);
    for (Event event : events.subList(0, covered)) {
      Measured one = found.get(event.id());
      if (one != null) {
        rows.add(one.row == null ? EventRow.tooLarge(event) : one.row);
      }
    }
    return new Content(rows, covered);
  }

  /**
   * Measures the size of each event, and loads the content of the events that have at most {@code
   * maxBytes}. The query selects rows by the column {@code position}. This method also compares
   * their IDs, because another event may have reused a position since the scan.
   */
  private Map<String, Measured> load(Sql sql, List<Event> events, long maxBytes)
      throws SQLException {
    Map<String, Measured> found = new HashMap<>();
    for (List<Event> chunk : Sql.chunks(events, Sql.MAX_LIST)) {
      Map<String, Event> byId = chunk.stream().collect(Collectors.toMap(Event::id, event -> event));
      sql.query(
          "SELECT id, %s, %s, replay, created_at FROM %s WHERE %s AND published_at IS NULL"
              .formatted(
                  Stream.of("payload", "headers", "event_type", "aggregate_id")
                      .map(column -> "COALESCE(" + sql.dialect().bytesOf(column) + ", 0)")
                      .collect(Collectors.joining(" + ")),
                  Stream.of("event_type", "payload", "headers")
                      .map(column -> EventColumns.upTo(sql, column, maxBytes))
                      .collect(Collectors.joining(", ")),
                  sql.dialect().usingIndex(columns.outbox().toString(), null),
                  EventColumns.positionsOf(chunk)),
          row -> {
            Event event = byId.get(row.getString(1));
            if (event != null) {
              long bytes = row.getLong(2);
              found.put(
                  event.id(), new Measured(bytes, bytes > maxBytes ? null : rowOf(event, row)));
            }
            return true;
          });
    }
    return found;
  }

  private EventRow rowOf(Event event, ResultSet row) throws SQLException {
    return new EventRow(
        event,
        row.getString(3),
        row.getString(4),
        ReplayHeaders.merge(requireNonNullElse(row.getString(5), "{}"), row.getString(6)),
        settings.readsCreatedAt() ? Sql.instant(row.getLong(7)).toString() : null);
  }
}
