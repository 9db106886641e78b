package org.outboxconnect.client.consumer;

import java.util.Map;
import java.util.function.LongConsumer;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** Tells a test the offset that was committed last, sooner than the broker could be asked. */
public final class LastCommit implements ConsumerInterceptor<byte[], byte[]> {

  /** The setting that holds the {@link LongConsumer} to call, on the thread that polls. */
  static final String TARGET = "last.commit";

  private LongConsumer target;

  @Override
  public void configure(Map<String, ?> settings) {
    target = (LongConsumer) settings.get(TARGET);
  }

  @Override
  public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> records) {
    return records;
  }

  @Override
  public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {
    // An empty partition gets the offset 0 at any time.
    offsets.values().stream()
        .mapToLong(OffsetAndMetadata::offset)
        .filter(offset -> offset > 0)
        .forEach(target);
  }

  @Override
  public void close() {}
}
