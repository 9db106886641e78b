package org.outboxconnect.contract.internal;

/**
 * Describes the values of the column {@code record_offset} in {@code inbox_parked}, the table of
 * dead letters. If a topic is deleted and recreated, Kafka reuses its offsets, but the table's
 * primary key allows only one row per offset. The rows from the deleted topic are therefore moved
 * to negative offsets. There they keep their order, and precede all records of the new topic. When
 * a topic is first recreated, its rows move to {@code FIRST_GENERATION + offset}. Each further
 * recreation uses a range that is one {@link #GENERATION} higher.
 */
public final class MovedOffsets {
  public static final long FIRST_GENERATION = -(1L << 62);
  public static final long GENERATION = 1L << 48;

  private MovedOffsets() {}

  /**
   * Returns the record's Kafka offset, given the value in {@code record_offset}. It works whether
   * or not the row has been moved to a negative offset.
   */
  public static long original(long stored) {
    return stored & (GENERATION - 1);
  }
}
