package org.outboxconnect.diagnosis.internal.sample;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A walsender, which is the server process that streams a slot's WAL to the slot's consumer.
 *
 * @param application name that the consumer gave itself
 * @param state the walsender's state, for example {@code streaming}. The state does not prove that
 *     the consumer is alive
 * @param sent the LSN up to which WAL has been decoded (for a logical slot) or sent (for a physical
 *     slot)
 * @param replyTime when the consumer sent its last status update, by the <em>consumer's</em> clock;
 *     null before the first update. That clock can be wrong, so only a change of this value proves
 *     that the consumer is alive
 * @param replyAge the age of that update by the server's clock, which includes the skew between the
 *     two clocks
 * @param waitEvent what the process waits for, as this server version names it; null if it is not
 *     waiting
 * @param synchronous whether commits wait for the consumer, as for a synchronous standby
 */
public record WalSender(
    String application,
    String state,
    @Nullable Lsn sent,
    @Nullable Instant replyTime,
    @Nullable Duration replyAge,
    @Nullable String waitEvent,
    boolean synchronous) {}
