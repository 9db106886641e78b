package org.outboxconnect.client.consumer.internal.processing.parallel;

/**
 * A snapshot of a partition's offsets in the {@link OpenPartitions}.
 *
 * @param committable the offset that may be committed
 * @param checkpoint an offset that {@code inbox_progress} is known to have reached
 * @param position the next offset to read
 * @param crashedTo the end of the partition's {@link CrashedRange}, or 0 if all records of that
 *     range have finished
 */
record Standing(long committable, long checkpoint, long position, long crashedTo) {}
