package org.outboxconnect.relay.internal.engine;

import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** The keys that Kafka assigns to partition {@code index} of {@code count}. */
public record Partition(int index, int count) {

  /** All keys of a topic. */
  public static final Partition ALL = new Partition(0, 1);

  /** The partition of a key, as the producer's default partitioner chooses it. */
  public static Partition of(@Nullable String key, int count) {
    return key == null || count == 1
        ? new Partition(0, count)
        : new Partition(
            Utils.toPositive(Utils.murmur2(key.getBytes(StandardCharsets.UTF_8))) % count, count);
  }

  /** Whether the key belongs to it. */
  public boolean contains(@Nullable String key) {
    return equals(of(key, count));
  }

  /** For messages, such as {@code partition 2 of topic [orders]}. */
  public String describe(String topic) {
    return (count == 1 ? "" : "partition %d of ".formatted(index)) + "topic [%s]".formatted(topic);
  }
}
