package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.server.PostgresDatabase;

/**
 * Explains why an outbox should store a safety copy of every event, and what that costs. A
 * <i>safety copy</i> is a copy of an event in a table, from which the event can be restored if the
 * replication slot is lost.
 *
 * @param limits the settings by which the server can invalidate a slot, with their values
 * @param otherSlots the logical slots that do not belong to the outbox. They too would retain the
 *     additional WAL that writing the safety copies produces.
 */
public record CopyAdvice(String limits, List<String> otherSlots) {

  private static final String LIMITS =
      """
      SELECT string_agg(name || ' is ' || current_setting(name), ' and ' ORDER BY name) FROM pg_settings
      WHERE name = 'max_slot_wal_keep_size' AND setting <> '-1' OR name = 'idle_replication_slot_timeout' AND setting <> '0'
      """;

  private static final String OTHER_SLOTS =
      """
      SELECT slot_name FROM pg_replication_slots
      WHERE slot_type = 'logical' AND wal_status IS DISTINCT FROM 'lost' AND slot_name <> ALL (?::name[]) ORDER BY 1
      """;

  /**
   * Returns the advice for an outbox table. Returns null if the server has no setting that can
   * invalidate a slot, or if the table is partitioned and therefore has no safety copies.
   */
  public static @Nullable CopyAdvice of(
      PostgresDatabase database, String table, List<String> ownSlots) throws SQLException {
    String limits = database.text(LIMITS);
    if (limits == null
        || database.holds("SELECT relkind = 'p' FROM pg_class WHERE oid = to_regclass(?)", table)) {
      return null;
    }
    return new CopyAdvice(
        limits,
        database.query(
            OTHER_SLOTS, row -> row.getString(1), (Object) ownSlots.toArray(String[]::new)));
  }

  /**
   * Returns the message for an outbox that does not store a safety copy of every event. The message
   * explains the risk of losing events and the cost of the copies, and names the command that
   * enables them.
   */
  public String recommendation(String table) {
    return "PostgreSQL can invalidate the slot of %s, because %s. Recovery then restores only the transient events that have a safety copy. Copying every event doubles an event's WAL%s. [Hint: if the server has room for that WAL, run install for this outbox with --copy-after 0s (docs/operations/slot-recovery.md#safety-copies)]"
        .formatted(
            table,
            limits,
            otherSlots.isEmpty()
                ? ""
                : ", which the logical slots %s would retain too".formatted(otherSlots));
  }
}
