package org.outboxconnect.monitor.sample;

import java.time.Duration;

/**
 * The rows of one consumer in {@code inbox_parked}.
 *
 * @param schema the schema of the inbox
 * @param consumer the consumer's name
 * @param count dead letters, and the records that wait behind them
 * @param oldest the age of the oldest row
 */
public record DeadLetters(String schema, String consumer, long count, Duration oldest) {}
