package org.outboxconnect.client.consumer;

/**
 * What a redrive has done.
 *
 * @param applied records that were applied now
 * @param duplicates records that had already been applied, by any consumer instance or redrive;
 *     their rows are deleted too
 * @param failed records that failed again, or can't be read
 * @param left rows that remain in {@code inbox_parked}: records that failed, wait behind a failed
 *     one, were dead-lettered during the redrive, or are no longer in the dead-letter topic
 */
public record RedriveResult(int applied, int duplicates, int failed, long left) {}
