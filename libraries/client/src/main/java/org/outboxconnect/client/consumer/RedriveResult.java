package org.outboxconnect.client.consumer;

/**
 * What a redrive has done.
 *
 * @param applied records that were applied now
 * @param duplicates records that had been applied before, by whom ever; their rows are gone, too
 * @param failed records that failed again, or can't be read
 * @param left rows of {@code inbox_parked} that are left: what failed, what waits for that, what
 *     came during the redrive, and what is no longer in the dead-letter topic
 */
public record RedriveResult(int applied, int duplicates, int failed, long left) {}
