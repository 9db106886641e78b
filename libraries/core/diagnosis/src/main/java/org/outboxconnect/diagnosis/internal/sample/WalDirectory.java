package org.outboxconnect.diagnosis.internal.sample;

/**
 * The size of the WAL directory, including recycled segments.
 *
 * @param files the number of files in the directory
 * @param bytes their size
 */
public record WalDirectory(long files, long bytes) {}
