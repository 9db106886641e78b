package org.outboxconnect.connect.internal.delivery.gate;

import java.util.Map;
import java.util.OptionalInt;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.delivery.worker.Batch;

/** Records whose value is their size, and whose key, if any, is their aggregate. */
public final class FakeEvents implements EventInspector {

  /** Of a worker that skips nothing. */
  public record Follower(SendGate gate) implements Batch.Follower {
    @Override
    public void recordBegins(SourceRecord record) {}

    @Override
    public Batch.Next recordEnds(SourceRecord record) {
      return Batch.Next.CONTINUE;
    }

    @Override
    public void recordsAreLeft(int count) {
      gate.takeBack(count);
    }

    @Override
    public void batchEnds() {}
  }

  public static SourceRecord event(String topic, long size) {
    return new SourceRecord(Map.of(), Map.of(), topic, null, size);
  }

  public static SourceRecord event(String topic, int partition, String aggregate, long size) {
    return new SourceRecord(Map.of(), Map.of(), topic, partition, null, aggregate, null, size);
  }

  public static RecordMetadata storedIn(String topic) {
    return new RecordMetadata(new TopicPartition(topic, 0), 0, 0, 0, 0, 0);
  }

  @Override
  public long size(SourceRecord record) {
    return (Long) record.value();
  }

  @Override
  public String topic(SourceRecord record) {
    return record.topic();
  }

  @Override
  public OptionalInt partition(SourceRecord record, int partitions) {
    Integer partition = record.kafkaPartition();
    return partition == null ? OptionalInt.empty() : OptionalInt.of(partition);
  }

  @Override
  public String aggregate(SourceRecord record) {
    return record.key() == null ? record.topic() : record.key().toString();
  }

  @Override
  public boolean isKeyless(SourceRecord record) {
    return "none".equals(record.key());
  }

  @Override
  public Long timestamp(SourceRecord record) {
    return record.timestamp();
  }

  @Override
  public String eventId(SourceRecord record) {
    return "any";
  }
}
