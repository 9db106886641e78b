package org.outboxconnect.relay.internal.engine;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The partition number {@code index} of a topic that has {@code count} partitions. It stands for
 * the set of record keys that Kafka's default partitioner assigns to that partition.
 */
public record Partition(int index, int count) {

  /** The whole topic, represented as a single partition that contains every key. */
  public static final Partition ALL = new Partition(0, 1);

  private static final int SEED = 0x9747b28c;
  private static final int MULTIPLIER = 0x5bd1e995;

  /** The partition of a key, as the producer's default partitioner chooses it. */
  public static Partition of(@Nullable String key, int count) {
    return new Partition(
        key == null || count == 1 ? 0 : indexOf(key.getBytes(StandardCharsets.UTF_8), count),
        count);
  }

  /** The index of the partition that the default partitioner chooses for the bytes of a key. */
  public static int indexOf(byte[] key, int count) {
    return (murmur2(key) & Integer.MAX_VALUE) % count;
  }

  /**
   * MurmurHash2 with Kafka's seed. It is implemented here because Kafka's client has no public API
   * for it.
   */
  private static int murmur2(byte[] key) {
    ByteBuffer rest = ByteBuffer.wrap(key).order(ByteOrder.LITTLE_ENDIAN);
    int hash = SEED ^ key.length;
    while (rest.remaining() >= Integer.BYTES) {
      int word = rest.getInt() * MULTIPLIER;
      hash = (hash * MULTIPLIER) ^ ((word ^ (word >>> 24)) * MULTIPLIER);
    }
    if (rest.hasRemaining()) {
      for (int shift = 0; rest.hasRemaining(); shift += Byte.SIZE) {
        hash ^= Byte.toUnsignedInt(rest.get()) << shift;
      }
      hash *= MULTIPLIER;
    }
    hash = (hash ^ (hash >>> 13)) * MULTIPLIER;
    return hash ^ (hash >>> 15);
  }

  /** Whether the key belongs to this partition. */
  public boolean contains(@Nullable String key) {
    return equals(of(key, count));
  }

  /** Names the partition for messages, such as {@code partition 2 of topic [orders]}. */
  public String describe(String topic) {
    return (count == 1 ? "" : "partition %d of ".formatted(index)) + "topic [%s]".formatted(topic);
  }
}
