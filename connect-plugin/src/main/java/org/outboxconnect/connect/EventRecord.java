package org.outboxconnect.connect;

import static org.outboxconnect.connect.internal.delivery.gate.EventInspector.sizeOf;

import java.util.Map;
import java.util.OptionalInt;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.header.ConnectHeaders;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.gate.EventInspector;
import org.outboxconnect.contract.internal.Utf8;
import org.outboxconnect.relay.internal.engine.Message;
import org.outboxconnect.relay.internal.engine.Outcomes;
import org.outboxconnect.relay.internal.engine.Partition;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.smt.internal.plugin.PayloadMarker;

/**
 * The Connect record of an event that the polling relay has read from the outbox table. The record
 * carries a receipt, which is a callback object. Through the receipt, the task reports to the
 * polling loop ({@code Engine}) whether Kafka has acknowledged or refused the event.
 */
final class EventRecord extends SourceRecord {

  static final EventInspector INSPECTOR =
      new EventInspector() {
        @Override
        public long size(SourceRecord record) {
          long size =
              sizeOf(record.key())
                  + PayloadMarker.inRecord(record.headers()).valueBytes(sizeOf(record.value()));
          for (Header header : record.headers()) {
            size += sizeOf(header.key()) + sizeOf(header.value());
          }
          return size;
        }

        @Override
        public String topic(SourceRecord record) {
          return record.topic();
        }

        // Predicts the Kafka partition to which the record will go. The prediction decides which
        // events have to wait while a partition is unavailable. The polling loop finds those events
        // by their aggregate ID alone, so a prediction is useful only if that ID determines the
        // partition. The result is therefore empty if the record names its own partition, or if its
        // key is not the aggregate ID.
        @Override
        public OptionalInt partition(SourceRecord record, int partitions) {
          String aggregateId = receiptOf(record).event().aggregateId();
          Object key = record.key() instanceof byte[] bytes ? Utf8.decode(bytes) : record.key();
          return record.kafkaPartition() == null && key != null && key.equals(aggregateId)
              ? OptionalInt.of(Partition.of(aggregateId, partitions).index())
              : OptionalInt.empty();
        }

        @Override
        public String aggregate(SourceRecord record) {
          Event event = receiptOf(record).event();
          return event.aggregateType() + " " + event.aggregateId();
        }

        @Override
        public boolean isKeyless(SourceRecord record) {
          return record.key() == null;
        }

        @Override
        public @Nullable Long timestamp(SourceRecord record) {
          return record.timestamp();
        }

        @Override
        public String eventId(SourceRecord record) {
          return receiptOf(record).event().id();
        }
      };

  private final transient Outcomes.Receipt receipt;

  EventRecord(Message message, String table) {
    super(
        Map.of("table", table),
        // This source offset is only informational. The relay never resumes from it.
        Map.of("position", message.receipt().event().position()),
        message.topic(),
        message.partition(),
        message.original() == null ? Schema.STRING_SCHEMA : Schema.OPTIONAL_BYTES_SCHEMA,
        message.original() == null ? message.aggregateId() : message.key(),
        Schema.STRING_SCHEMA,
        message.payload(),
        message.timestamp(),
        new ConnectHeaders());
    PayloadMarker.addTo(headers(), message.format(), message.original());
    message.forEachHeader(headers()::addString);
    this.receipt = message.receipt();
  }

  static Outcomes.Receipt receiptOf(SourceRecord record) {
    return ((EventRecord) record).receipt;
  }
}
