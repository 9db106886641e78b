package org.outboxconnect.client.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.outboxconnect.contract.internal.HeaderNames;

/** Reads what the headers of a replay's copy mean for a consumer. */
public final class ReplayCopies {

  private ReplayCopies() {}

  /** Returns how the header {@code outboxReplaySource} begins for an original in this partition. */
  public static String sourcePrefix(String topic, int partition) {
    return topic + " " + partition + " ";
  }

  /** Returns the replay headers of a record; empty unless it is a copy for one consumer. */
  public static Map<String, String> headersOf(ConsumerRecord<?, ?> record) {
    if (record.headers().lastHeader(HeaderNames.REPLAY_FOR) == null) {
      return Map.of();
    }
    Map<String, String> replay = new HashMap<>();
    for (String name : HeaderNames.REPLAY) {
      Header header = record.headers().lastHeader(name);
      if (header != null && header.value() != null) {
        replay.put(name, new String(header.value(), UTF_8));
      }
    }
    return Map.copyOf(replay);
  }

  /**
   * Whether a record is a copy for another consumer. This consumer skips it, even if it has never
   * applied the event, has discarded it, or has pruned its ID.
   */
  public static boolean isForAnother(String consumer, Map<String, String> headers) {
    String target = headers.get(HeaderNames.REPLAY_FOR);
    return target != null && !target.equals(consumer);
  }

  /**
   * Whether a copy asks this consumer to drop its {@link FollowUps} if it has applied the event.
   */
  public static boolean asksToDrop(String consumer, Map<String, String> headers) {
    return consumer.equals(headers.get(HeaderNames.REPLAY_FOR))
        && "drop".equals(headers.get(HeaderNames.REPLAY_FOLLOW_UPS));
  }
}
