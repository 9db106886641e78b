package org.outboxconnect.client.consumer.internal;

/** Offsets from {@code first}, inclusive, to {@code end}, exclusive. */
public record Range(long first, long end) {}
