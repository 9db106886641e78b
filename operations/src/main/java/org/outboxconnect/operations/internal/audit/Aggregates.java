package org.outboxconnect.operations.internal.audit;

import java.util.Arrays;
import org.apache.commons.codec.digest.MurmurHash2;

/**
 * Tracks the aggregates of the outbox rows that {@code outboxctl audit} compares with the records
 * in Kafka. Here, an aggregate is one record key in one topic. Each aggregate is identified by a
 * number, which is its index in the arrays of this class. For each aggregate, this class stores
 * what the audit has read from the topic so far.
 */
final class Aggregates {

  private final HashIndex index;
  private final long[] hashes;
  private final int[] partitionHashes;
  private final int[] topics;
  private final int[] newestRows;
  private final short[] partitions;
  private final boolean[] endsWithOtherRecord;
  private int size;

  Aggregates(int capacity) {
    index = new HashIndex(capacity);
    hashes = new long[capacity];
    partitionHashes = new int[capacity];
    topics = new int[capacity];
    newestRows = new int[capacity];
    partitions = new short[capacity];
    endsWithOtherRecord = new boolean[capacity];
    Arrays.fill(newestRows, HashIndex.NONE);
  }

  int findOrAdd(int topic, byte[] key) {
    int found = find(topic, key);
    if (found != HashIndex.NONE) {
      return found;
    }
    hashes[size] = MurmurHash2.hash64(key, key.length);
    // Hash the key as Kafka's default partitioner does, so that defaultPartition() can compute the
    // key's partition without storing the key.
    partitionHashes[size] = MurmurHash2.hash32(key, key.length) & Integer.MAX_VALUE;
    topics[size] = topic;
    index.add(hashes[size] + topic, size);
    return size++;
  }

  int find(int topic, byte[] key) {
    long hash = MurmurHash2.hash64(key, key.length);
    return index.find(hash + topic, each -> hashes[each] == hash && topics[each] == topic);
  }

  int topic(int aggregate) {
    return topics[aggregate];
  }

  /** Returns the partition to which Kafka's default partitioner sends the key. */
  int defaultPartition(int aggregate, int partitionCount) {
    return partitionHashes[aggregate] % partitionCount;
  }

  /**
   * Returns the newest of the aggregate's rows that the audit has found in Kafka so far. The newest
   * row is the one with the highest value in the outbox's {@code position} column. The result is
   * the row's index in {@link Rows}, or {@link HashIndex#NONE} if the audit has found none.
   */
  int newestRow(int aggregate) {
    return newestRows[aggregate];
  }

  boolean hasNewestRowIn(int aggregate, int partition) {
    return partitions[aggregate] == (short) partition;
  }

  void setNewestRow(int aggregate, int row, int partition) {
    newestRows[aggregate] = row;
    partitions[aggregate] = (short) partition;
  }

  /**
   * Whether the aggregate's last Kafka record so far is something other than the first delivery of
   * an audited row. Such a record is a duplicate, was sent again by {@code outboxctl replay}, or
   * belongs to no audited row.
   *
   * <p>In a compacted topic, the last record may have replaced the aggregate's earlier records. So
   * if the result is true for such a topic, the audit does not report the earlier records as
   * missing.
   */
  boolean endsWithOtherRecord(int aggregate) {
    return endsWithOtherRecord[aggregate];
  }

  void setEndsWithOtherRecord(int aggregate, boolean value) {
    endsWithOtherRecord[aggregate] = value;
  }
}
