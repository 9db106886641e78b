package org.outboxconnect.client.consumer;

/**
 * The result of a redrive, which passes a consumer's dead letters to its handler again. The table
 * {@code inbox_parked} has a row for each dead letter. The redrive deletes the row of each record
 * that it applies or finds to be a duplicate.
 *
 * @param applied the number of records that this redrive has applied
 * @param duplicates the number of records that a consumer instance or a redrive had already applied
 * @param failed the number of records that failed again or cannot be read
 * @param left the number of rows that remain in {@code inbox_parked}. A row remains if its record
 *     failed, waits behind a failed record with the same key, was dead-lettered during the redrive,
 *     or is missing from the dead-letter topic
 */
public record RedriveResult(int applied, int duplicates, int failed, long left) {}
