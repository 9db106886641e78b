package org.outboxconnect.sql.internal;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Manages the columns {@code held} and {@code lane} and their index, which schema version 3 adds to
 * an outbox. The index lets a polling relay read only the events of its own buckets, and skip the
 * held events. A <i>bucket</i> is one of the 64 groups into which aggregates are divided, so that
 * relays can share the work.
 *
 * <p>A relay sets the column {@code held} to 1 for an event that has to wait. The database computes
 * the column {@code lane}. For an unpublished event, the lane is the number of the event's bucket,
 * plus {@link #HELD} if the event is held. Each bucket thus has two lanes. For example, bucket 5
 * has lane 5 for the events that can be sent, and lane 69 for the held events.
 */
public record Lanes(Table outbox) {

  /** The number that is added to the bucket number to get the lane of that bucket's held events. */
  public static final int HELD = 64;

  /** The lane of events that were published or discarded but still have {@code held} set. */
  private static final int STALE = 2 * HELD;

  /**
   * Returns the table's name for a FROM clause, with a hint to use the index on {@code (lane,
   * position)}.
   */
  public String indexed(Sql sql) {
    return sql.dialect().usingIndex(outbox.toString(), outbox.with("lane").name());
  }

  /** Whether the lane columns and their index exist, so that a relay can use them. */
  public boolean exist(Sql sql) throws SQLException {
    return laneType(sql).isPresent()
        && Definition.succeeds(sql, "SELECT held, lane FROM " + indexed(sql));
  }

  /**
   * Clears the column {@code held} of published events, and returns the number of rows changed. An
   * operator can have an event published again, which resets its {@code published_at} to NULL. If
   * {@code held} were still set, the event would then be in a lane of held events, and the relay
   * would skip it.
   */
  public int clearStaleFlags(Sql sql) throws SQLException {
    String stale =
        "SELECT position FROM %s WHERE lane = %s %s"
            .formatted(indexed(sql), STALE, sql.dialect().limit(Sql.MAX_LIST));
    int cleared = 0;
    while (true) {
      List<Long> positions = sql.query(stale, row -> row.getLong(1));
      if (positions.isEmpty()) {
        return cleared;
      }
      cleared +=
          sql.update(
              "UPDATE %s SET held = NULL WHERE position IN (%s)"
                  .formatted(
                      sql.dialect().usingIndex(outbox.toString(), null), Sql.numbers(positions)));
    }
  }

  /**
   * Returns the statements that add the missing columns and the index. The list is empty if the
   * dialect does not support the generated column {@code lane}.
   */
  List<String> missing(Sql sql) throws SQLException {
    List<String> statements = new ArrayList<>();
    Optional<String> laneType = laneType(sql);
    if (laneType.isEmpty() || exist(sql)) {
      return statements;
    }
    for (String column : List.of("held INTEGER", "lane " + laneType.get())) {
      statements.addAll(Definition.addIfMissing(sql, outbox, column));
    }
    statements.add(
        "CREATE INDEX %s ON %s (lane, position)".formatted(outbox.with("lane").name(), outbox));
    return statements;
  }

  private static Optional<String> laneType(Sql sql) {
    return sql.dialect()
        .generatedInteger(
            "CASE WHEN published_at IS NULL THEN %s + %s * COALESCE(held, 0) WHEN held = 1 THEN %s END"
                .formatted(sql.dialect().bucketOf("aggregate_id"), HELD, STALE));
  }
}
