package org.outboxconnect.sql.internal.admin;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.sql.internal.Expiry;
import org.outboxconnect.sql.internal.RelayName;
import org.outboxconnect.sql.internal.Table;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.OutboxEntry;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import org.outboxconnect.storeadmin.internal.RecordedReplays;
import org.outboxconnect.storeadmin.internal.RelayStatus;
import org.outboxconnect.storeadmin.internal.RelayStatus.Errors;
import org.outboxconnect.storeadmin.internal.RelayStatus.Instance;
import org.outboxconnect.storeadmin.internal.Replays;

/** Administers one outbox table of an SQL database. */
final class SqlOutboxAdmin extends SqlInstallable implements OutboxAdmin {

  private static final int MAX_COUNTED = 100_000;

  SqlOutboxAdmin(SqlAdmin admin, Table table) {
    super(admin, table, false);
  }

  @Override
  public String name() {
    return table.toString();
  }

  @Override
  public long undelivered() {
    return countIfExists(table, " WHERE published_at IS NULL");
  }

  @Override
  public RelayStatus status() {
    List<ParkedEvents.Parked> oldestParked = parked().list(null, 1);
    return admin.call(sql -> {
      long now = sql.now(table);
      String unpublished =
          "FROM %s WHERE published_at IS NULL"
              .formatted(
                  sql.dialect().usingIndex(table.toString(), table.with("unpublished").name()));
      String order = " ORDER BY " + sql.dialect().unpublishedOrder() + " ";
      String first = order + sql.dialect().limit(1);
      String oldest = "SELECT created_at " + unpublished + " AND replay IS NULL";
      String notParked =
          " AND id NOT IN (SELECT event_id FROM %s WHERE state = 'parked')"
              .formatted(table.with("parked"));
      Errors errors =
          sql
              .query(
                  "SELECT publish_errors, last_error, last_error_at FROM %s WHERE last_error_at IS NOT NULL"
                      .formatted(table.with("state")),
                  row -> new Errors(row.getLong(1), row.getString(2), age(row.getLong(3), now)))
              .stream()
              .findFirst()
              .orElse(new Errors(0, "", null));
      return RelayStatus.polled(
          table.toString(),
          sql.number(
                  "SELECT count(*) FROM (SELECT position %s%s) waiting"
                      .formatted(unpublished + order, sql.dialect().limit(MAX_COUNTED)))
              .orElseThrow(),
          age(sql.number(oldest + first).orElse(now), now),
          age(sql.number(oldest + notParked + first).orElse(now), now),
          RelayStatus.Parked.of(
              sql.number("SELECT count(*) " + SqlParkedEvents.from(table)).orElseThrow(),
              oldestParked),
          errors,
          sql.query(
              "SELECT r.instance, count(*) FROM %s r JOIN %s b ON b.session_id = r.session_id WHERE r.expires_at > ? GROUP BY r.session_id, r.instance ORDER BY 1"
                  .formatted(table.with("relay"), table.with("bucket")),
              row -> new Instance(RelayName.parse(row.getString(1)).instance(), row.getInt(2)),
              now));
    });
  }

  static Duration age(long micros, long now) {
    return Duration.of(Math.max(0, now - micros), ChronoUnit.MICROS);
  }

  @Override
  public ParkedEvents parked() {
    return new SqlParkedEvents(admin, table);
  }

  @Override
  public List<OutboxEntry> entries(OutboxEntry.Filter filter, int limit) {
    return new SqlEntries(admin, table).find(filter, limit);
  }

  @Override
  public long cleanUp(Duration retention) {
    return admin.call(sql -> Expiry.cleanUp(sql, table, retention));
  }

  @Override
  public Replays.Rows rowsOf(Set<String> aggregateIds) {
    return SqlReplay.rowsOf(admin, table, aggregateIds);
  }

  @Override
  public Replay replay(Selection selection, UUID id, Replays.@Nullable Target target) {
    return new SqlReplay(admin, table, selection, id, target);
  }

  @Override
  public Replays replays() {
    if (admin.call(installation::version) < 2) {
      return OutboxAdmin.super.replays();
    }
    Table replays = table.with("replays");
    return new RecordedReplays(
        this,
        () ->
            admin
                .call(sql -> sql.query("SELECT history FROM " + replays, row -> row.getString(1)))
                .stream()
                .findFirst(),
        history ->
            admin.call(sql ->
                sql.insertIfAbsent(
                        "INSERT INTO %s (id, history) VALUES (1, ?)".formatted(replays), history)
                    ? 1
                    : sql.update("UPDATE %s SET history = ?".formatted(replays), history)));
  }
}
