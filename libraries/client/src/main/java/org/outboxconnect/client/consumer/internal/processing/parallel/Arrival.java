package org.outboxconnect.client.consumer.internal.processing.parallel;

import org.jspecify.annotations.Nullable;

/**
 * A polled record that is about to be added to the {@link KeyScheduler}.
 *
 * @param needsTurn whether the record may run only in its turn, and not ahead. This is true if the
 *     record is unreadable or already a dead letter, if its key has a dead letter, or if its {@link
 *     RecordHistory} demands it
 * @param crashes see {@link RecordHistory#crashes}
 */
record Arrival<R>(
    long offset, @Nullable String key, long bytes, boolean needsTurn, int crashes, R record) {}
