package org.outboxconnect.postgresql.internal.replication;

/** The formats of times and LSNs in PostgreSQL's replication. */
public final class PgOutput {

  /**
   * The start of the year 2000, in microseconds since the Unix epoch. PostgreSQL counts its
   * timestamps from that moment.
   */
  public static final long POSTGRES_EPOCH_MICROS = 946_684_800_000_000L;

  private PgOutput() {}

  /** Formats an LSN as PostgreSQL does. */
  public static String lsnText(long lsn) {
    return "%X/%X".formatted(lsn >>> 32, lsn & 0xFFFF_FFFFL);
  }
}
