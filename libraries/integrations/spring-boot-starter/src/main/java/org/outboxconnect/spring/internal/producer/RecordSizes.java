package org.outboxconnect.spring.internal.producer;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the relay's size limit and compression codec, so that a single relay can publish the
 * records that any of the application's Kafka producers has written to the outbox. Thread-safe.
 */
final class RecordSizes {
  private static final Log LOG = LogFactory.getLog(RecordSizes.class);

  private final Set<String> codecs = new HashSet<>();
  private int maxBytes = Connection.DEFAULT_SIZE;

  /**
   * Of the producers that use compression, the one with the largest {@code max.request.size}. The
   * relay uses this producer's codec, because this producer's records may stay below a topic's size
   * limit only when they are compressed with that codec.
   */
  private @Nullable Connection compressing;

  synchronized void add(Connection producer) {
    if (producer.maxRequestBytes() > maxBytes) {
      maxBytes = producer.maxRequestBytes();
      LOG.warn(
          "The producer [%s] has max.request.size=%d, but a send to outbox.kafka.topics fails above the outbox's payload limit, whose default is lower, and a running relay keeps its own limit. [Hint: unless you have raised both, leave topics with larger records out of the list; see docs/guides/existing-service.md#large-records]"
              .formatted(producer.name(), maxBytes));
    }
    if (producer.codec().equals("none")) {
      return;
    }
    if (compressing == null || producer.maxRequestBytes() > compressing.maxRequestBytes()) {
      compressing = producer;
    }
    if (codecs.add(producer.codec()) && codecs.size() > 1) {
      LOG.warn(
          "The producers compress with %s, but the relay has one codec, by default %s. A record that fits its topic only with another is parked. [Hint: set outbox.relay.kafka.compression.type to the strongest]"
              .formatted(codecs, compressing.codec()));
    }
  }

  synchronized void applyTo(Map<String, Object> settings) {
    settings.put(
        Connection.SIZE, Math.max(maxBytes, Connection.bytes(settings.get(Connection.SIZE))));
    if (compressing != null) {
      settings.put(Connection.COMPRESSION, compressing.codec());
    }
  }
}
