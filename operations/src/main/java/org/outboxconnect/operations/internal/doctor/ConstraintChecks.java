package org.outboxconnect.operations.internal.doctor;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;

/**
 * Names the unique indexes, exclusion constraints and foreign keys that a user has added to a CDC
 * outbox. An event's row stays until Kafka has the event. Such a constraint can therefore fail a
 * write during an outage, although it never does while the relay keeps up.
 */
record ConstraintChecks(PostgresDatabase database, Report report) {

  /** Leaves out a unique index that includes the ID or the position, which never repeat. */
  private static final String CONSTRAINTS =
      """
      SELECT format('%s %s', CASE WHEN indisexclusion THEN 'exclusion constraint' ELSE 'unique index' END, indexrelid::regclass)
      FROM pg_index WHERE indrelid = ?::regclass AND (indisexclusion OR indisunique AND NOT EXISTS (
        SELECT FROM pg_attribute WHERE attrelid = indrelid AND attname IN ('id', 'position') AND attnum = ANY (indkey[0:indnkeyatts - 1])))
      UNION ALL
      SELECT format('foreign key %I of %s', conname, conrelid::regclass)
      FROM pg_constraint WHERE contype = 'f' AND conparentid = 0 AND ?::regclass IN (conrelid, confrelid)
      ORDER BY 1
      """;

  void run(List<Outbox> outboxes) throws SQLException {
    for (String table : outboxes.stream().filter(Outbox::needsSlot).map(Outbox::table).toList()) {
      List<String> found = database.texts(CONSTRAINTS, table, table);
      if (!found.isEmpty()) {
        report.advise(
            "outbox-constraints",
            "The rows of %s stay until Kafka has their events, so these can fail a write, or keep the relay from deleting a row: %s. [Hint: drop them, unless you intend that]"
                .formatted(table, String.join(", ", found)));
      }
    }
  }
}
