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
    offsets.values().forEach(committed -> target.accept(committed.offset()));
  }

  @Override
  public void close() {}
}
