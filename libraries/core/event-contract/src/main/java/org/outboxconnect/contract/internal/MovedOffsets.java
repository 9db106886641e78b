package org.outboxconnect.contract.internal;

/**
 * Describes the values of the column {@code record_offset} in {@code inbox_parked}, the table of
 * dead letters. A recreated topic reuses offsets, but the primary key allows one row per offset.
 * Rows of the deleted topic therefore move to negative offsets, where they keep their order and
 * precede all new records. When a topic is first recreated, its rows move to {@code
 * FIRST_GENERATION + offset}. Each further recreation uses a range that is one {@link #GENERATION}
 * higher.
 */
public final class MovedOffsets {
  public static final long FIRST_GENERATION = -(1L << 62);
  public static final long GENERATION = 1L << 48;

  private MovedOffsets() {}

  /** The offset of the record, whether or not its row has moved. */
  public static long original(long stored) {
    return stored & (GENERATION - 1);
  }
}
