package org.outboxconnect.sqlstore.internal;

import static java.util.Objects.requireNonNullElse;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.EventRow;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSession.Batch;
import org.outboxconnect.relay.store.StoreSession.Query;
import org.outboxconnect.relay.store.StoreSettings;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;
import org.outboxconnect.storeadmin.ReplayHeaders;

/**
 * Reads unpublished rows in the order of their positions. It keeps no cursor, because a lower
 * position can commit later: each read begins at the oldest row.
 *
 * <p>A read first notes the highest unpublished position, and stays below it. Whatever precedes one
 * of those rows in its aggregate has committed by then, so the read can take several statements.
 */
final class EventReader {

  private static final int PAGE = 10_000;

  /** A row without its content. */
  private record Key(Event event, long bytes) {}

  private final Table outbox;
  private final StoreSettings settings;
  private long reached = Long.MIN_VALUE;

  /**
   * Doubles after each full batch. It limits how many large payloads the database measures in vain.
   */
  private int limit = 100;

  EventReader(Table outbox, StoreSettings settings) {
    this.outbox = outbox;
    this.settings = settings;
  }

  void rescan() {
    reached = Long.MIN_VALUE;
  }

  boolean hasReached(Event event) {
    return event.position() <= reached;
  }

  Batch read(Sql sql, Query query) throws SQLException {
    List<EventRow> retries = new ArrayList<>();
    long bytes = 0;
    for (int i = 0; i < query.retries().size() && bytes < settings.maxBatchBytes(); i++) {
      List<EventRow> found = content(sql, List.of(query.retries().get(i)));
      retries.addAll(found);
      bytes += found.stream().mapToLong(EventRow::characters).sum();
    }
    if (query.limit() == 0) {
      return new Batch(retries, List.of(), true);
    }
    int wanted = Math.min(limit, query.limit());
    KnownRanges known = new KnownRanges(query.known());
    List<Key> keys = keys(sql, query, wanted, known);
    if (!known.stillExist(sql, outbox)) {
      keys = keys(sql, query, wanted, new KnownRanges(List.of()));
    }
    List<Event> events = new ArrayList<>();
    bytes = 0;
    for (int i = 0; i < keys.size() && bytes < settings.maxBatchBytes(); i++) {
      events.add(keys.get(i).event);
      bytes += keys.get(i).bytes;
    }
    boolean isCut = events.size() < keys.size();
    boolean isLast = !isCut && keys.size() < wanted;
    limit = isCut ? events.size() : (int) Math.min(query.limit(), 2L * wanted);
    reached = isLast ? Long.MAX_VALUE : events.get(events.size() - 1).position();
    return new Batch(retries, content(sql, events), isLast);
  }

  private List<Key> keys(Sql sql, Query query, int wanted, KnownRanges skipped)
      throws SQLException {
    String unpublished =
        "FROM %s WHERE published_at IS NULL"
            .formatted(
                sql.dialect().usingIndex(outbox.toString(), outbox.with("unpublished").name()));
    Optional<Long> highest = sql.number("SELECT MAX(position) " + unpublished);
    List<Key> keys = new ArrayList<>();
    if (highest.isEmpty()) {
      return keys;
    }
    String select =
        "SELECT position, id, aggregate_type, aggregate_id, %s %s AND position > ? AND position <= ?%s%s ORDER BY "
            .formatted(
                Stream.of("payload", "headers", "event_type", "aggregate_id")
                    .map(column -> "COALESCE(" + sql.dialect().bytesOf(column) + ", 0)")
                    .collect(Collectors.joining(" + ")),
                unpublished,
                skipped.excluded(),
                query.buckets().size() == StoreSession.BUCKETS
                    ? ""
                    : " AND %s IN (%s)"
                        .formatted(
                            sql.dialect().bucketOf("aggregate_id"), Sql.numbers(query.buckets())));
    Set<Event> known = new HashSet<>(query.known());
    long after = Long.MIN_VALUE;
    for (int size = known.size() - skipped.size() + wanted;
        ;
        size = Math.max(size, Math.min(PAGE, 2 * size))) {
      List<Key> page =
          sql.query(
              select + sql.dialect().unpublishedOrder() + " " + sql.dialect().limit(size),
              row -> new Key(event(row), row.getLong(5)),
              after,
              highest.get());
      page.stream()
          .filter(key -> !known.contains(key.event) && !query.holdsBack(key.event))
          .limit(wanted - keys.size())
          .forEach(keys::add);
      if (keys.size() == wanted || page.size() < size) {
        return keys;
      }
      after = page.get(size - 1).event.position();
    }
  }

  /** The rows of those events that are still unpublished. */
  private List<EventRow> content(Sql sql, List<Event> events) throws SQLException {
    List<EventRow> rows = new ArrayList<>(events.size());
    for (List<Event> chunk : Sql.chunks(events, Sql.MAX_LIST)) {
      Map<String, Event> byId = chunk.stream().collect(Collectors.toMap(Event::id, event -> event));
      sql.query(
              "SELECT id, event_type, payload, headers, replay, created_at FROM %s WHERE %s AND published_at IS NULL ORDER BY position"
                  .formatted(sql.dialect().usingIndex(outbox.toString(), null), positionsOf(chunk)),
              row -> rowOf(byId.get(row.getString(1)), row))
          .forEach(row -> row.ifPresent(rows::add));
    }
    return rows;
  }

  private Optional<EventRow> rowOf(@Nullable Event event, ResultSet row) throws SQLException {
    return event == null // another one has taken its position
        ? Optional.empty()
        : Optional.of(
            new EventRow(
                event,
                row.getString(2),
                row.getString(3),
                ReplayHeaders.merge(requireNonNullElse(row.getString(4), "{}"), row.getString(5)),
                settings.readsCreatedAt() ? Sql.instant(row.getLong(6)).toString() : null));
  }

  /** A condition for their positions. One range costs the database less than a list. */
  static String positionsOf(List<Event> events) {
    List<Long> positions = events.stream().map(Event::position).sorted().distinct().toList();
    long first = positions.get(0);
    long last = positions.get(positions.size() - 1);
    return last - first == positions.size() - 1
        ? "position BETWEEN %s AND %s".formatted(first, last)
        : "position IN (" + Sql.numbers(positions) + ")";
  }

  /** From the first four columns. */
  static Event event(ResultSet row) throws SQLException {
    return new Event(row.getLong(1), row.getString(2), row.getString(3), row.getString(4));
  }
}
