package org.outboxconnect.sql.internal.admin;

import static java.util.Objects.requireNonNullElse;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.ReplayHeaders;
import org.outboxconnect.storeadmin.internal.Replays;
import org.outboxconnect.storeadmin.internal.Replays.Row;

/**
 * Replays events, which means that the relay sends published events once more. This class makes the
 * events' rows unpublished again, in the order of the column {@code position}. An event that an
 * operator has discarded is replayed only if it is selected by its ID, and never for one consumer.
 *
 * <p>Each replay has an ID, which the replayed records carry in their Kafka headers. This class
 * stores those headers in each row's column {@code replay}, and the relay adds them to the row's
 * record. If a replay is run again with the same ID, it skips the rows in which that column already
 * holds the same headers.
 */
final class SqlReplay implements OutboxAdmin.Replay {

  private static final String OTHER_REPLAY = "(replay IS NULL OR replay <> ?)";

  private static final int PAGE_ROWS = 200;
  private static final String PAGE =
      "SELECT id, position, aggregate_type, aggregate_id, event_type, headers, CASE WHEN headers LIKE ? THEN payload END FROM %s WHERE position > ? AND %s ORDER BY position %s";

  private final SqlAdmin admin;
  private final Table outbox;
  private final String headers;
  private final StringBuilder condition = new StringBuilder("1 = 1");
  private final List<Object> parameters = new ArrayList<>();
  private final long discarded;
  private final long sent;
  private long after = Long.MIN_VALUE;

  SqlReplay(
      SqlAdmin admin,
      Table outbox,
      OutboxAdmin.Selection selection,
      UUID id,
      Replays.@Nullable Target target) {
    this.admin = admin;
    this.outbox = outbox;
    this.headers = ReplayHeaders.of(id, target);
    require(
        "position <= ?",
        admin.call(sql -> sql.number("SELECT MAX(position) FROM " + outbox)).orElse(0L));

    require(
        "id IN (" + Sql.marks(requireNonNullElse(selection.ids(), List.of())) + ")",
        selection.ids());
    require("aggregate_type = ?", selection.aggregateType());
    require("aggregate_id = ?", selection.aggregateId());
    require("event_type = ?", selection.eventType());
    require("created_at >= ?", selection.since() == null ? null : Sql.micros(selection.since()));
    require("created_at < ?", selection.until() == null ? null : Sql.micros(selection.until()));
    sent = count("replay = ?", headers);
    require(OTHER_REPLAY, headers);
    ReplayHeaders.requireNoneWaiting(
        count("published_at IS NULL AND replay <> ?", ReplayHeaders.DISCARDED));
    condition.append(" AND published_at IS NOT NULL");
    boolean omitsDiscarded = selection.ids() == null || target != null;
    discarded = omitsDiscarded ? count("replay = ?", ReplayHeaders.DISCARDED) : 0;
    require(OTHER_REPLAY, omitsDiscarded ? ReplayHeaders.DISCARDED : null);
  }

  private long count(String also, String replay) {
    String count = "SELECT count(*) FROM %s WHERE %s AND %s".formatted(outbox, condition, also);
    return admin.call(sql -> sql.number(count, parameters, replay)).orElseThrow();
  }

  @Override
  public long sent() {
    return sent;
  }

  @Override
  public long discarded() {
    return discarded;
  }

  private void require(String sql, @Nullable Object parameter) {
    if (parameter != null) {
      condition.append(" AND ").append(sql);
      parameters.add(parameter);
    }
  }

  @Override
  public Map<String, Long> remaining() {
    Map<String, Long> counts = new TreeMap<>();
    admin
        .call(sql ->
            sql.query(
                "SELECT aggregate_type, count(*) FROM %s WHERE %s GROUP BY aggregate_type"
                    .formatted(outbox, condition),
                row -> Map.entry(row.getString(1), row.getLong(2)),
                parameters))
        .forEach(count -> counts.put(count.getKey(), count.getValue()));
    return counts;
  }

  @Override
  public Replays.Rows rows() {
    return action -> read(admin, outbox, condition.toString(), parameters, action);
  }

  /** Implements {@link OutboxAdmin#rowsOf}. */
  static Replays.Rows rowsOf(SqlAdmin admin, Table outbox, Set<String> aggregateIds) {
    return action ->
        read(
            admin,
            outbox,
            OTHER_REPLAY,
            List.of(ReplayHeaders.DISCARDED),
            row -> {
              if (aggregateIds.contains(row.aggregateId())) {
                action.accept(row);
              }
            });
  }

  private static void read(
      SqlAdmin admin, Table outbox, String condition, List<?> parameters, Consumer<Row> action) {
    String marked = "%" + PayloadFormat.MARKER + "%";
    List<Row> page = List.of();
    do {
      long last = page.isEmpty() ? Long.MIN_VALUE : page.get(page.size() - 1).position();
      page =
          admin.call(sql ->
              sql.query(
                  PAGE.formatted(outbox, condition, sql.dialect().limit(PAGE_ROWS)),
                  Row::of,
                  marked,
                  last,
                  parameters));
      page.forEach(action);
    } while (page.size() == PAGE_ROWS);
  }

  /**
   * {@inheritDoc}
   *
   * <p>It skips the rows that another process has already made unpublished for the same replay.
   */
  @Override
  public int advance(int limit) {
    return admin.call(sql -> {
      String next =
          "SELECT position FROM %s WHERE position > ? AND %s ORDER BY position %s"
              .formatted(outbox, condition, sql.dialect().limit(Math.min(limit, Sql.MAX_LIST)));
      String update =
          "UPDATE %s SET published_at = NULL, replay = ? WHERE position IN (%s) AND "
              + OTHER_REPLAY;
      String table = sql.dialect().usingIndex(outbox.toString(), null);
      int taken = 0;
      while (taken == 0) {
        List<Long> positions = sql.query(next, row -> row.getLong(1), after, parameters);
        if (positions.isEmpty()) {
          break;
        }
        taken = sql.update(update.formatted(table, Sql.numbers(positions)), headers, headers);
        after = positions.get(positions.size() - 1);
      }
      return taken;
    });
  }
}
