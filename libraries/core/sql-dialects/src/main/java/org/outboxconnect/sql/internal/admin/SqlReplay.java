package org.outboxconnect.sql.internal.admin;

import static java.util.Objects.requireNonNullElse;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;
import org.outboxconnect.storeadmin.OutboxAdmin;
import org.outboxconnect.storeadmin.ReplayHeaders;

/**
 * Makes published rows unpublished again, in the order of their positions. Column {@code replay}
 * gets the headers that the relay adds, which also shows what a repeated replay can skip. A
 * discarded event is replayed only if it is selected by its ID.
 */
final class SqlReplay implements OutboxAdmin.Replay {

  private final SqlAdmin admin;
  private final Table outbox;
  private final String headers;
  private final StringBuilder condition = new StringBuilder("published_at IS NOT NULL");
  private final List<Object> parameters = new ArrayList<>();
  private final long discarded;
  private long after = Long.MIN_VALUE;

  SqlReplay(
      SqlAdmin admin,
      Table outbox,
      OutboxAdmin.Selection selection,
      UUID id,
      @Nullable String consumer) {
    this.admin = admin;
    this.outbox = outbox;
    this.headers = ReplayHeaders.of(id, consumer);
    require(
        "position <= ?",
        admin.call(sql -> sql.number("SELECT MAX(position) FROM " + outbox)).orElse(0L));
    require("(replay IS NULL OR replay <> ?)", headers);
    require(
        "id IN (" + Sql.marks(requireNonNullElse(selection.ids(), List.of())) + ")",
        selection.ids());
    require("aggregate_type = ?", selection.aggregateType());
    require("aggregate_id = ?", selection.aggregateId());
    require("event_type = ?", selection.eventType());
    require("created_at >= ?", selection.since() == null ? null : Sql.micros(selection.since()));
    require("created_at < ?", selection.until() == null ? null : Sql.micros(selection.until()));
    String omitted = selection.ids() == null ? ReplayHeaders.DISCARDED : null;
    discarded = omitted == null ? 0 : countWith(omitted);
    require("(replay IS NULL OR replay <> ?)", omitted);
  }

  private long countWith(String replay) {
    String count = "SELECT count(*) FROM %s WHERE %s AND replay = ?".formatted(outbox, condition);
    return admin.call(sql -> sql.query(count, row -> row.getLong(1), parameters, replay)).get(0);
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
        .call(
            sql ->
                sql.query(
                    "SELECT aggregate_type, count(*) FROM %s WHERE %s GROUP BY aggregate_type"
                        .formatted(outbox, condition),
                    row -> Map.entry(row.getString(1), row.getLong(2)),
                    parameters))
        .forEach(count -> counts.put(count.getKey(), count.getValue()));
    return counts;
  }

  @Override
  public int advance(int limit) {
    return admin.call(
        sql -> {
          List<Long> positions =
              sql.query(
                  "SELECT position FROM %s WHERE position > ? AND %s ORDER BY position %s"
                      .formatted(
                          outbox, condition, sql.dialect().limit(Math.min(limit, Sql.MAX_LIST))),
                  row -> row.getLong(1),
                  after,
                  parameters);
          if (!positions.isEmpty()) {
            sql.update(
                "UPDATE %s SET published_at = NULL, replay = ? WHERE position IN (%s)"
                    .formatted(
                        sql.dialect().usingIndex(outbox.toString(), null), Sql.numbers(positions)),
                headers);
            after = positions.get(positions.size() - 1);
          }
          return positions.size();
        });
  }
}
