package org.outboxconnect.client.internal;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.outboxconnect.contract.internal.HeaderNames;

/**
 * Remembers the event IDs of the records that the current thread is consuming. A producer can then
 * tell a header {@code eventId} that was copied from such a record from one that the application
 * has chosen.
 *
 * <p>The IDs stay until the thread gets its next records, because an error handler or a callback
 * after the commit can also copy a record's headers.
 */
public final class ConsumedIds {
  private static final ThreadLocal<Set<ByteBuffer>> IDS = ThreadLocal.withInitial(Set::of);

  private ConsumedIds() {}

  /** Replaces this thread's IDs with those of the records. */
  public static void set(Iterable<? extends ConsumerRecord<?, ?>> records) {
    Set<ByteBuffer> ids = new HashSet<>();
    for (ConsumerRecord<?, ?> record : records) {
      Header id = record.headers().lastHeader(HeaderNames.EVENT_ID);
      if (id != null && id.value() != null) {
        ids.add(ByteBuffer.wrap(id.value()));
      }
    }
    IDS.set(ids);
  }

  /** Replaces this thread's IDs with that of a message that has not come from Kafka. */
  public static void set(Map<String, String> headers) {
    String id = headers.get(HeaderNames.EVENT_ID);
    IDS.set(id == null ? Set.of() : Set.of(ByteBuffer.wrap(id.getBytes(StandardCharsets.UTF_8))));
  }

  /** Whether a record that this thread is consuming has this value in its header eventId. */
  public static boolean contains(byte[] id) {
    return IDS.get().contains(ByteBuffer.wrap(id));
  }
}
