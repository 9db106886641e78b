package org.outboxconnect.relay;

import org.jspecify.annotations.Nullable;

/**
 * The state of one relay instance.
 *
 * @param isRunning false once the relay is closed, or its thread has died
 * @param buckets how many buckets this instance relays. The aggregates are divided into 64 buckets,
 *     which the relays share among themselves. If other relays own all buckets, the value is 0,
 *     which is not reported as a problem.
 * @param problem why events are waiting, without payloads or secrets; null if no problem is known
 */
public record RelayHealth(
    String instance, boolean isRunning, int buckets, @Nullable String problem) {}
