package org.outboxconnect.schema.internal.admin;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.outboxconnect.storeadmin.internal.AppliedMessages;

/** Looks up rows of the table {@code inbox}, which must be on the search path. */
record PostgresAppliedMessages(PostgresClient database) implements AppliedMessages {

  /** Steps through the primary key from one consumer to the next, instead of reading all rows. */
  private static final String CONSUMERS =
      """
      WITH RECURSIVE named (consumer) AS (
        SELECT min(consumer) FROM inbox
        UNION ALL
        SELECT (SELECT min(consumer) FROM inbox WHERE consumer > named.consumer) FROM named WHERE consumer IS NOT NULL)
      SELECT consumer FROM named WHERE consumer IS NOT NULL
      """;

  @Override
  public List<String> consumers() {
    return database.call(() -> database.query(CONSUMERS, row -> row.getString(1)));
  }

  @Override
  public List<Row> rows(String consumer, List<UUID> ids) {
    return database.call(() ->
        database.query(
            "SELECT message_id, received_at, key_hash, type_hash FROM inbox WHERE consumer = ? AND message_id = ANY (?::uuid[])",
            row ->
                new Row(
                    row.getObject(1, UUID.class),
                    row.getTimestamp(2).toInstant(),
                    row.getObject(3, Long.class),
                    row.getObject(4, Long.class)),
            consumer,
            ids.stream().map(UUID::toString).toArray(String[]::new)));
  }

  @Override
  public Optional<Instant> oldest() {
    String sql = "SELECT received_at FROM inbox ORDER BY 1 LIMIT 1";
    return database.call(() -> database.query(sql, row -> row.getTimestamp(1).toInstant())).stream()
        .findFirst();
  }
}
