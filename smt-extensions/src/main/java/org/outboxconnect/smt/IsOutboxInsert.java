package org.outboxconnect.smt;

import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.connect.components.Versioned;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.transforms.predicates.Predicate;
import org.outboxconnect.records.internal.guard.UnknownKeys;
import org.outboxconnect.smt.internal.plugin.PluginVersion;
import org.outboxconnect.smt.internal.row.Captured;
import org.outboxconnect.smt.internal.row.OutboxTables;

/**
 * A Kafka Connect predicate that matches inserts into an outbox table. It recognizes such an insert
 * by the structure of Debezium's change event and by the table's columns, so renaming the topic
 * prefix, the schema or the table needs no change to the predicate. Matching the topic name instead
 * would be risky: after such a rename, the pattern would fail to match, and every event would go to
 * Debezium's topic for the table without an error.
 *
 * <p>Safe for use by many threads; does no I/O.
 *
 * @param <R> the type of the records. Debezium's change events are source records.
 */
public final class IsOutboxInsert<R extends ConnectRecord<R>> implements Predicate<R>, Versioned {

  static final String OVERVIEW_DOC =
      """
      Matches inserts into an outbox table, so that `OutboxHeaders` and EventRouter see no other \
      records. It ignores the topic name, so you can rename the topic prefix, schema or table.

      A record matches if:

      - the name of its value schema ends in `.Envelope`, as in Debezium's change events;
      - `op` is `c` (insert) or `r` (snapshot read, which `snapshot.mode=no_data` never produces); \
      and
      - the row in `after` has the columns `aggregate_type` and `aggregate_id`.

      A row that has these two but lacks another outbox column also matches. `OutboxHeaders` or \
      EventRouter then fails with the column's name, so the row cannot silently reach Debezium's \
      table topic.

      Heartbeats, tombstones, logical decoding messages, transaction metadata, schema changes, \
      schemaless records, and updates, deletes and truncates of an outbox do not match.

      A change of any other table fails the task with the table's name. Otherwise it would \
      silently reach Debezium's table topic.
      """;

  static final ConfigDef CONFIG_DEF = new ConfigDef();

  private final OutboxTables tables = new OutboxTables();

  /** Called by Connect. */
  public IsOutboxInsert() {}

  /**
   * Called by Connect once, before the first record.
   *
   * @throws ConfigException if any setting is given, because this predicate has no settings
   */
  @Override
  public void configure(Map<String, ?> settings) {
    UnknownKeys.refuse("IsOutboxInsert", CONFIG_DEF, settings);
  }

  /**
   * Returns whether the record adds a row to an outbox.
   *
   * @throws DataException if the record is a change of a table that is not an outbox; the message
   *     names that table
   */
  @Override
  public boolean test(R record) {
    return tables.capturedBy(record) instanceof Captured.Insert;
  }

  @Override
  public ConfigDef config() {
    return CONFIG_DEF;
  }

  @Override
  public String version() {
    return PluginVersion.current();
  }

  @Override
  public void close() {}
}
