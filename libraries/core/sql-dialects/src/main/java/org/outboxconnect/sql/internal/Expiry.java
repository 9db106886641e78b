package org.outboxconnect.sql.internal;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Deletes old rows of an outbox or the inbox, a batch at a time. */
public final class Expiry {

  private static final int BATCH = 5_000;

  private Expiry() {}

  /**
   * Deletes the events that were published longer ago than the retention. It stops early if the
   * thread is interrupted.
   */
  public static long cleanUp(Sql sql, Table outbox, Duration retention) throws SQLException {
    // First delete the rows of <outbox>_parked whose event is published or gone. That table has a
    // row for each event that a relay could not send. If a retry succeeds, the relay marks the
    // event as published, and then deletes the row. The row is left behind if the relay stops
    // between those two steps.
    //
    // Cleaning up <outbox>_parked first also guards against a wrong table name. A table that is not
    // an outbox has no <outbox>_parked, so the query fails before anything is deleted.
    List<String> orphans =
        sql.query(
            "SELECT event_id FROM %s p LEFT JOIN %s e ON e.id = p.event_id WHERE e.id IS NULL OR e.published_at IS NOT NULL ORDER BY 1 %s"
                .formatted(outbox.with("parked"), outbox, sql.dialect().limit(Sql.MAX_LIST)),
            row -> row.getString(1));
    if (!orphans.isEmpty()) {
      sql.update(
          "DELETE FROM %s WHERE event_id IN (%s)"
              .formatted(outbox.with("parked"), Sql.marks(orphans)),
          orphans);
    }
    long until = Sql.micros(Sql.instant(sql.now(outbox)).minus(retention));
    long total = 0;
    int deleted;
    do {
      deleted = deleteEvents(sql, outbox, until);
      total += deleted;
    } while (deleted > 0 && !Thread.currentThread().isInterrupted());
    return total;
  }

  /**
   * Deletes one batch of expired events, and returns their number. It deletes by the primary key,
   * which the relay also uses to mark events as published. Deleting through the index on {@code
   * published_at} would lock that index first, and could deadlock with the relay.
   */
  private static int deleteEvents(Sql sql, Table outbox, long until) throws SQLException {
    List<Long> positions =
        sql.query(
            "SELECT position FROM %s WHERE published_at <= ? ORDER BY published_at %s"
                .formatted(outbox, sql.dialect().limit(BATCH)),
            row -> row.getLong(1),
            until);
    int deleted = 0;
    for (List<Long> chunk : Sql.chunks(positions, Sql.MAX_LIST)) {
      deleted +=
          sql.update(
              "%s WHERE position IN (%s) AND published_at + 0 <= ?"
                  .formatted(sql.deleteByKey(outbox), Sql.numbers(chunk)),
              until);
    }
    return deleted;
  }

  /**
   * Deletes up to {@code limit} inbox rows of messages that were received before the given time.
   *
   * <p>If such a message also has a dead letter, the dead letter is deleted first. Only the inbox
   * row shows that the message has been applied. If the dead letter outlived that row, a retry of
   * the dead letter could apply the message a second time.
   */
  public static int prune(Sql sql, Table inbox, Instant before, int limit) throws SQLException {
    record Received(String consumer, String id) {}
    Map<String, List<String>> byConsumer =
        sql
            .query(
                "SELECT consumer, message_id FROM %s WHERE received_at < ? ORDER BY received_at %s"
                    .formatted(inbox, sql.dialect().limit(limit)),
                row -> new Received(row.getString(1), row.getString(2)),
                Sql.micros(before))
            .stream()
            .collect(
                Collectors.groupingBy(
                    Received::consumer, Collectors.mapping(Received::id, Collectors.toList())));
    int deleted = 0;
    for (Map.Entry<String, List<String>> expired : byConsumer.entrySet()) {
      for (List<String> ids : Sql.chunks(expired.getValue(), Sql.MAX_LIST)) {
        String chosen = " WHERE consumer = ? AND message_id IN (%s)".formatted(Sql.marks(ids));
        unpark(sql, inbox, expired.getKey(), ids);
        deleted +=
            sql.update(
                sql.deleteByKey(inbox) + chosen + " AND received_at + 0 < ?",
                expired.getKey(),
                ids,
                Sql.micros(before));
      }
    }
    return deleted;
  }

  /**
   * Deletes the dead letters of the records that have these rows. A row with hashes may be that of
   * another record with the same event ID, so only the row of the own ID counts for such a record.
   */
  private static void unpark(Sql sql, Table inbox, String consumer, List<String> ids)
      throws SQLException {
    Table parked = inbox.with("parked");
    String having = " WHERE consumer = ? AND (message_id IN (%1$s) OR own_id IN (%1$s))";
    // Run the DELETE only if a query finds dead letters. The DELETE can have to wait for a
    // consumer's open transaction, whereas the query does not.
    String count = "SELECT count(*) FROM " + parked + having.formatted(Sql.marks(ids));
    if (sql.number(count, consumer, ids, ids).orElseThrow() == 0) {
      return;
    }
    List<String> plain =
        sql.query(
            "SELECT message_id FROM %s WHERE consumer = ? AND message_id IN (%s) AND key_hash IS NULL"
                .formatted(inbox, Sql.marks(ids)),
            row -> row.getString(1),
            consumer,
            ids);
    if (!plain.isEmpty()) {
      sql.update(
          "DELETE FROM " + parked + having.formatted(Sql.marks(plain)), consumer, plain, plain);
    }
  }
}
