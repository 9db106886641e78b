package org.outboxconnect.diagnosis.internal.sample;

/**
 * A position in a server's write-ahead log.
 *
 * @param bytes distance from position {@code 0/0}
 */
public record Lsn(long bytes) implements Comparable<Lsn> {

  /**
   * Rejects a negative value. A real LSN would overflow a {@code long} and become negative only
   * after 8 EiB of WAL.
   */
  public Lsn {
    if (bytes < 0) {
      throw new IllegalArgumentException("Expected a non-negative LSN, found " + bytes);
    }
  }

  /**
   * Returns how many bytes this position lies after {@code other}. The result is negative if this
   * position lies before {@code other}.
   */
  public long minus(Lsn other) {
    return bytes - other.bytes;
  }

  /** Returns the position that is {@code distance} bytes after this one. */
  public Lsn plus(long distance) {
    return new Lsn(bytes + distance);
  }

  @Override
  public int compareTo(Lsn other) {
    return Long.compare(bytes, other.bytes);
  }

  /** Formats the LSN as PostgreSQL does, for example {@code 16/B374D848}. */
  @Override
  public String toString() {
    return "%X/%X".formatted(bytes >>> 32, bytes & 0xFFFF_FFFFL);
  }
}
