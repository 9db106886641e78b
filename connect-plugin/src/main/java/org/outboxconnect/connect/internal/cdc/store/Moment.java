package org.outboxconnect.connect.internal.cdc.store;

/** The end of a server's flushed WAL, and the server's clock in microseconds since 1970. */
public record Moment(long lsn, long micros) {}
