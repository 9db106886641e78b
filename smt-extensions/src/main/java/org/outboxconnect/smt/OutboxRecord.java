package org.outboxconnect.smt;

import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.components.Versioned;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.header.ConnectHeaders;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.header.Headers;
import org.apache.kafka.connect.transforms.Transformation;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.records.internal.guard.UnknownKeys;
import org.outboxconnect.records.internal.header.Envelopes;
import org.outboxconnect.records.internal.header.SendTimes;
import org.outboxconnect.smt.internal.plugin.PayloadMarker;
import org.outboxconnect.smt.internal.plugin.PluginVersion;
import org.outboxconnect.smt.internal.plugin.RecordHeaders;
import org.outboxconnect.smt.internal.plugin.SingleRelease;

/**
 * Routes an event to its explicit topic, if it has one. Normally, the aggregate type selects an
 * event's topic. The writer can name a topic instead, which is called an <i>explicit topic</i>.
 *
 * <p>Put this SMT after Debezium's EventRouter transform. This SMT never changes its input, and is
 * thread-safe.
 *
 * @param <R> record type
 */
public final class OutboxRecord<R extends ConnectRecord<R>>
    implements Transformation<R>, Versioned {
  static final String OVERVIEW_DOC =
      """
      Sends an event with an [explicit topic](record-format.md#explicit-topics) to that topic. A \
      record from `OutboxProducer` also gets its original partition, timestamp, key and headers. \
      All other records pass unchanged.

      Put it after EventRouter, without a predicate. It needs `OutboxCdcSource`, `OutboxConverter` \
      as `key.converter` and `value.converter`, and an `OutboxGuard` whose `explicit.topics` lists \
      the topic. `outboxctl install --explicit-topics` sets all of that.
      """;

  static final ConfigDef CONFIG_DEF = new ConfigDef();

  /** Called by Connect. */
  public OutboxRecord() {}

  @Override
  public void configure(Map<String, ?> settings) {
    SingleRelease.require();
    UnknownKeys.refuse("OutboxRecord", CONFIG_DEF, settings);
  }

  /**
   * Routes a record to its explicit topic, if it has one. The payload column of such an event
   * contains an {@link Envelope}, which is a JSON object with the topic and the record's actual
   * value. A record with a malformed envelope passes unchanged, and {@code OutboxConverter} later
   * rejects it.
   */
  @Override
  public R apply(R record) {
    Envelope envelope =
        record.value() instanceof String column
            ? Envelopes.read(PayloadMarker.inRecord(record.headers()), column)
            : null;
    if (envelope == null) {
      return record;
    }
    Envelope.Original original = envelope.original();
    Headers headers = new ConnectHeaders();
    for (Header header : record.headers()) {
      if (original == null
          ? !header.key().equals(PayloadFormat.MARKER)
          : HeaderNames.identifiesDelivery(header.key())) {
        headers.add(header);
      }
    }
    PayloadMarker.addTo(headers, envelope.format(), original);
    return record.newRecord(
        envelope.topic(),
        original == null ? record.kafkaPartition() : original.partition(),
        original == null ? record.keySchema() : Schema.OPTIONAL_BYTES_SCHEMA,
        original == null ? record.key() : original.keyBytes(),
        Schema.STRING_SCHEMA,
        envelope.value(),
        original == null
            ? record.timestamp()
            : SendTimes.timestamp(original, new RecordHeaders(record.headers())),
        headers);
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
