package org.outboxconnect.connect;

import java.util.Map;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.worker.ProducerLink;

/**
 * Reports to a relay's task why a send has failed and which topics exist, because Connect does not
 * give a task that information. List this class in the connector's {@code
 * producer.override.interceptor.classes}. The interceptor changes no record, never throws, and is
 * thread-safe once configured.
 */
public final class OutboxInterceptor implements ProducerInterceptor<byte[], byte[]> {

  private volatile @Nullable ProducerLink link;

  /** Called by the producer. */
  public OutboxInterceptor() {}

  @Override
  public void configure(Map<String, ?> producerSettings) {
    link = ProducerLink.register(producerSettings);
  }

  @Override
  public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
    ProducerLink configured = link;
    if (configured != null) {
      configured.sending(record.topic());
    }
    return record;
  }

  @Override
  public void onAcknowledgement(@Nullable RecordMetadata metadata, @Nullable Exception error) {
    ProducerLink configured = link;
    if (error != null && configured != null) {
      configured.failed(error, metadata == null ? null : metadata.topic());
    }
  }

  @Override
  public void close() {
    ProducerLink configured = link;
    if (configured != null) {
      configured.close();
    }
  }
}
