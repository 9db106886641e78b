package org.outboxconnect.sql.internal.admin;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;
import org.outboxconnect.storeadmin.internal.AppliedMessages;
import org.outboxconnect.storeadmin.internal.DeadLetters;
import org.outboxconnect.storeadmin.internal.InboxAdmin;

/**
 * Administers the inbox of an SQL database, including the tables that hold its consumers' progress
 * and dead letters.
 */
final class SqlInboxAdmin extends SqlInstallable implements InboxAdmin {

  SqlInboxAdmin(SqlAdmin admin, Table table) {
    super(admin, table, true);
  }

  @Override
  public long undelivered() {
    return countIfExists(table.with("parked"), "");
  }

  @Override
  public List<Backlog> backlogs() {
    return admin.call(sql ->
        sql.query(
            "SELECT consumer, count(*), MIN(parked_at), %s FROM %s GROUP BY consumer ORDER BY 1"
                .formatted(sql.dialect().nowMicros(), table.with("parked")),
            row ->
                new Backlog(
                    row.getString(1),
                    row.getLong(2),
                    Sql.instant(row.getLong(3)),
                    SqlOutboxAdmin.age(row.getLong(3), row.getLong(4)),
                    false)));
  }

  @Override
  public DeadLetters deadLetters(@Nullable String consumer, @Nullable List<String> ids) {
    return new SqlDeadLetters(admin, table.with("parked"), consumer, ids);
  }

  @Override
  public Map<String, List<String>> topics() {
    return admin
        .call(sql ->
            sql.query(
                "SELECT DISTINCT consumer, topic FROM "
                    + table.with("progress")
                    + " WHERE run <> 0",
                row -> Map.entry(row.getString(1), row.getString(2))))
        .stream()
        .collect(
            Collectors.groupingBy(
                Map.Entry::getKey, Collectors.mapping(Map.Entry::getValue, Collectors.toList())));
  }

  @Override
  public Optional<AppliedMessages> applied() {
    return Optional.of(new SqlAppliedMessages(admin, table));
  }

  @Override
  public Optional<DataSource> dataSource() {
    return Optional.of(admin.database().dataSource());
  }
}
