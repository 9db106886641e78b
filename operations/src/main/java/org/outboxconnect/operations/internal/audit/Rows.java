package org.outboxconnect.operations.internal.audit;

import java.util.UUID;
import java.util.function.IntPredicate;

/**
 * Holds the outbox rows that {@code outboxctl audit} compares with Kafka's records. A row is
 * identified by its number, which is its index in primitive arrays. To save memory, only checksums
 * of its payload and headers are kept.
 */
final class Rows {

  /**
   * The bytes of heap memory that one row needs in this class and in {@link Aggregates} together,
   * including the hash indexes of both classes.
   */
  static final int BYTES_PER_ROW = 80;

  enum Flag {
    /** The row's column {@code published_at} is set, which marks the event as published. */
    PUBLISHED,
    /** An operator has discarded the event, which marks its row as published without sending it. */
    DISCARDED,
    PARKED,
    QUARANTINED,
    /**
     * The audit has read a Kafka record for this row. An operator can also send an event again with
     * {@code outboxctl replay}. For a record from that command, the audit sets {@link #REPLAYED}
     * instead.
     */
    ARRIVED,
    REPLAYED,
    DUPLICATED,
    ALTERED
  }

  /**
   * The checksums of the payload and the headers of a row or record. Debezium or an SMT can add
   * headers to the record, so the header checksum covers only the headers that the relay builds
   * from the row. Which headers those are can differ from row to row.
   *
   * @param shape the number under which {@link Checksums} has stored the names of the covered
   *     headers
   */
  record Content(int payload, int headers, short shape) {}

  private final HashIndex index;
  private final long[] highIds;
  private final long[] lowIds;
  private final long[] positions;
  private final int[] createdSeconds;
  private final int[] aggregates;
  private final int[] payloads;
  private final int[] headers;
  private final short[] shapes;
  private final byte[] flags;
  private int size;

  Rows(int capacity) {
    index = new HashIndex(capacity);
    highIds = new long[capacity];
    lowIds = new long[capacity];
    positions = new long[capacity];
    createdSeconds = new int[capacity];
    aggregates = new int[capacity];
    payloads = new int[capacity];
    headers = new int[capacity];
    shapes = new short[capacity];
    flags = new byte[capacity];
  }

  int add(UUID id, long position, long createdSecond, int aggregate, Content content) {
    highIds[size] = id.getMostSignificantBits();
    lowIds[size] = id.getLeastSignificantBits();
    positions[size] = position;
    // Store the epoch seconds in an int. From the year 2038 on, the cast gives a negative number,
    // so createdMillis() reads the value as unsigned.
    createdSeconds[size] = (int) Math.max(0, createdSecond);
    aggregates[size] = aggregate;
    payloads[size] = content.payload();
    headers[size] = content.headers();
    shapes[size] = content.shape();
    index.add(hash(id), size);
    return size++;
  }

  /**
   * Returns the number of a row that has the given event ID and that {@code test} accepts, or
   * {@link HashIndex#NONE}. The test lets the caller choose among several rows, because a
   * partitioned outbox can contain the same ID twice.
   */
  int find(UUID id, IntPredicate test) {
    long high = id.getMostSignificantBits();
    long low = id.getLeastSignificantBits();
    return index.find(
        hash(id), row -> lowIds[row] == low && highIds[row] == high && test.test(row));
  }

  private static long hash(UUID id) {
    return id.getMostSignificantBits() * 0x100000001B3L + id.getLeastSignificantBits();
  }

  int size() {
    return size;
  }

  UUID id(int row) {
    return new UUID(highIds[row], lowIds[row]);
  }

  long position(int row) {
    return positions[row];
  }

  /** Returns the row's creation time in epoch milliseconds, rounded down to the second. */
  long createdMillis(int row) {
    return Integer.toUnsignedLong(createdSeconds[row]) * 1000;
  }

  int aggregate(int row) {
    return aggregates[row];
  }

  Content content(int row) {
    return new Content(payloads[row], headers[row], shapes[row]);
  }

  boolean is(int row, Flag flag) {
    return (flags[row] & bit(flag)) != 0;
  }

  /** Sets a flag on a row, and returns true if it was not set before. */
  boolean set(int row, Flag flag) {
    boolean isNew = !is(row, flag);
    flags[row] |= bit(flag);
    return isNew;
  }

  // A flag's ordinal selects its bit. Reordering the enum constants would be harmless, because the
  // bits are never stored or used outside this class.
  @SuppressWarnings("EnumOrdinal")
  private static byte bit(Flag flag) {
    return (byte) (1 << flag.ordinal());
  }
}
