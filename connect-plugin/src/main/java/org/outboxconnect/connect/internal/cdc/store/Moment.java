package org.outboxconnect.connect.internal.cdc.store;

/**
 * The state of the PostgreSQL server at one moment: the end of the WAL, the server's clock, and a
 * hash of the publication's tables, which changes whenever a table is added, renamed or removed.
 */
public record Moment(long lsn, long micros, long publishedTables) {

  public static final Moment NEVER = new Moment(0, 0, 0);
}
