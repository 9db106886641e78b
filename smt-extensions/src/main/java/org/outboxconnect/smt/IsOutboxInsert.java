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
 * True for an insert into an outbox table. It recognizes one by Debezium's envelope and the table's
 * columns, never by the topic, so that a renamed prefix, schema or table needs no change here. A
 * topic pattern that no longer matched would send every event to Debezium's raw topic without an
 * error.
 *
 * <p>Safe for use by many threads; does no I/O.
 *
 * @param <R> record type; change events come from source connectors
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
   * @throws ConfigException if there is any key: this predicate has none
   */
  @Override
  public void configure(Map<String, ?> settings) {
    UnknownKeys.refuse("IsOutboxInsert", CONFIG_DEF, settings);
  }

  /**
   * Returns whether the record adds a row to an outbox.
   *
   * @throws DataException if it is a change of another table, with its name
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
