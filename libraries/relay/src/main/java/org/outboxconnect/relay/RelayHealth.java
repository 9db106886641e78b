package org.outboxconnect.relay;

import org.jspecify.annotations.Nullable;

/**
 * The state of one relay instance.
 *
 * @param isRunning false once it is closed, or its thread has died
 * @param buckets how many of the 64 buckets it relays; 0, with no problem reported, if other relays
 *     hold them all
 * @param problem why events are waiting, without payloads or secrets; null if nothing is known
 */
public record RelayHealth(
    String instance, boolean isRunning, int buckets, @Nullable String problem) {}
