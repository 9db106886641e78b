package org.outboxconnect.sql.internal.admin;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;
import org.outboxconnect.storeadmin.internal.AppliedMessages;

/** Looks up rows of the inbox of an SQL database other than PostgreSQL. */
record SqlAppliedMessages(SqlAdmin admin, Table inbox) implements AppliedMessages {

  /** Steps through the primary key from one consumer to the next, instead of reading all rows. */
  @Override
  public List<String> consumers() {
    List<String> consumers = new ArrayList<>();
    for (List<String> next = after(""); !next.isEmpty(); next = after(next.get(0))) {
      consumers.addAll(next);
    }
    return consumers;
  }

  private List<String> after(String consumer) {
    return admin.call(sql ->
        sql.query(
            "SELECT consumer FROM %s WHERE consumer > ? ORDER BY consumer %s"
                .formatted(inbox, sql.dialect().limit(1)),
            row -> row.getString(1),
            consumer));
  }

  @Override
  public List<Row> rows(String consumer, List<UUID> ids) {
    List<Row> rows = new ArrayList<>();
    for (List<String> chunk : Sql.chunks(ids.stream().map(UUID::toString).toList(), Sql.MAX_LIST)) {
      String query =
          "SELECT message_id, received_at, key_hash, type_hash FROM %s WHERE consumer = ? AND message_id IN (%s)"
              .formatted(inbox, Sql.marks(chunk));
      rows.addAll(admin.call(sql -> sql.query(query, SqlAppliedMessages::read, consumer, chunk)));
    }
    return rows;
  }

  private static Row read(ResultSet row) throws SQLException {
    return new Row(
        UUID.fromString(row.getString(1)),
        Sql.instant(row.getLong(2)),
        Sql.nullable(row, 3),
        Sql.nullable(row, 4));
  }

  @Override
  public Optional<Instant> oldest() {
    return admin.call(sql -> sql.number("SELECT MIN(received_at) FROM " + inbox)).map(Sql::instant);
  }
}
