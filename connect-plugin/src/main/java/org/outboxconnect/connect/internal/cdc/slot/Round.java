package org.outboxconnect.connect.internal.cdc.slot;

import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.Moment;

/**
 * A pass over every outbox that began after a moment. When Kafka has its events, it has all that
 * were committed before that moment. The moment is the relay's progress, and the slot follows it.
 *
 * @param nanos that moment by the task's clock
 * @param findings the result of a check that followed the moment
 */
public record Round(Moment start, long nanos, Findings findings) {}
