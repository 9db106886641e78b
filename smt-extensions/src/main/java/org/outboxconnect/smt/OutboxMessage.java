package org.outboxconnect.smt;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.metrics.Monitorable;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.connect.components.Versioned;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.transforms.Transformation;
import org.outboxconnect.records.internal.guard.UnknownKeys;
import org.outboxconnect.smt.internal.message.ConvertedMessage;
import org.outboxconnect.smt.internal.message.MessageChanges;
import org.outboxconnect.smt.internal.plugin.PluginCounters;
import org.outboxconnect.smt.internal.plugin.PluginVersion;
import org.outboxconnect.smt.internal.plugin.SingleRelease;
import org.outboxconnect.smt.internal.wal.LogicalMessage;
import org.outboxconnect.smt.internal.wal.MessageRow;

/**
 * Converts a logical decoding message that holds an event into a Debezium change record. The SQL
 * function {@code outbox_emit} writes such messages. The result is the record that Debezium would
 * produce if the same event had been inserted into the outbox table. Put this SMT first in the
 * connector's chain of transforms.
 *
 * <p>Any other record is returned as the same object. That includes a message whose prefix begins
 * with {@code outbox.} but whose content is not a valid event. The SMT {@code OutboxGuard} handles
 * such a message later in the chain.
 *
 * <p>A message is a valid event only if it is a JSON object in UTF-8 with exactly the six members
 * that {@code outbox_emit} writes, in the same order and spelling. Nothing may come before, between
 * or after these members, and their text must be storable in PostgreSQL's type jsonb.
 *
 * <p>The input is never changed, and applying this SMT twice has the same result as applying it
 * once. Safe for use by many threads; does no I/O.
 *
 * @param <R> the type of the records. Logical decoding messages arrive as source records.
 */
public final class OutboxMessage<R extends ConnectRecord<R>>
    implements Transformation<R>, Versioned, Monitorable {

  static final String OVERVIEW_DOC =
      """
      Converts an event that `outbox_emit` wrote to the WAL (mode `WAL_MESSAGE`) into the change \
      record of an outbox insert, so the rest of the chain is the same: \
      `transforms=message,guard,headers,outbox`. Put it first, without a predicate.

      A record is converted if:

      - it is a logical decoding message from Debezium's PostgreSQL connector;
      - its prefix has the form `outbox.<schema>.<table>`, with `outbox` in lower case;
      - it is transactional (`pg_logical_emit_message(true, …)`), because other messages are sent \
      even after a rollback; and
      - its content is UTF-8 in exactly the format of `outbox_emit`: a JSON object with only the \
      members `id`, `aggregate_type`, `aggregate_id`, `event_type`, `headers` and `payload`, in \
      this order and without surrounding text.

      `headers` and `payload` are copied verbatim, so numbers are never parsed or reformatted. The \
      worker's locale has no effect.

      All other records pass unchanged. That includes a malformed message whose prefix begins with \
      `outbox.`, ignoring case: for example invalid UTF-8, another member order, or more than \
      80,000 levels of nesting. This SMT does not fail on it, because any role that can connect to \
      the database can emit one. `OutboxGuard` reports it under the rule `message`. Without the \
      guard, it goes to Debezium's message topic.

      **Metrics**, in the worker's group `plugins` with the tags `connector`, `task` and \
      `transformation`: `messages-converted-total` and `records-passed-total` (unchanged).

      `OutboxCdcSource` needs no further settings. Debezium's own class needs \
      `binary.handling.mode=bytes`, or the first message fails the task. It also needs \
      `message.prefix.include.list=outbox\\..*`, which excludes other applications' messages; \
      Debezium ignores case there. \
      Double the backslash in JSON.
      """;

  static final ConfigDef CONFIG_DEF = new ConfigDef();

  private final MessageChanges changes = new MessageChanges();
  private final PluginCounters counters = new PluginCounters();
  private final LongAdder passed =
      counters.counter(
          "records-passed-total",
          "Records that passed unchanged because they are not outbox messages");
  private final LongAdder converted =
      counters.counter(
          "messages-converted-total", "Logical decoding messages converted to outbox inserts");

  /** Called by Connect. */
  public OutboxMessage() {}

  /**
   * Called by Connect once, before the first record.
   *
   * @throws ConfigException if any setting is given, because this transformation has no settings
   */
  @Override
  public void configure(Map<String, ?> settings) {
    SingleRelease.require();
    UnknownKeys.refuse("OutboxMessage", CONFIG_DEF, settings);
  }

  /** Called by Connect once, after {@code configure}; registers this plugin's counters. */
  @Override
  public void withPluginMetrics(PluginMetrics metrics) {
    counters.showIn(metrics);
  }

  /**
   * Converts a message that holds an event into the change record of an insert. Returns any other
   * record unchanged.
   *
   * @throws DataException if the connector is configured to deliver a message's content as text
   *     instead of bytes. A malformed message never causes an exception.
   */
  @Override
  public R apply(R record) {
    Optional<LogicalMessage> message = LogicalMessage.forOutbox(record);
    Optional<MessageRow> event = message.flatMap(LogicalMessage::row);
    if (event.isEmpty()) {
      (record instanceof ConvertedMessage ? converted : passed).increment();
      return record;
    }
    converted.increment();
    return changes.changeOf(record, message.get(), event.get());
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
