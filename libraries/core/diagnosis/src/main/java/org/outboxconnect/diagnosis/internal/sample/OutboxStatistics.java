package org.outboxconnect.diagnosis.internal.sample;

/**
 * PostgreSQL's statistics of an outbox table, including its partitions. They are read without
 * locking the table.
 *
 * @param rows the estimated number of rows
 * @param deadRows estimate of row versions that wait for vacuum
 * @param inserted rows inserted since the statistics were reset, rolled back ones included
 * @param deleted rows deleted since then
 */
public record OutboxStatistics(long rows, long deadRows, long inserted, long deleted) {}
