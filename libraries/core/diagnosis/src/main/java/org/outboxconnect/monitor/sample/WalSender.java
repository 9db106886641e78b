package org.outboxconnect.monitor.sample;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The server process that streams to a consumer.
 *
 * @param application name that the consumer gave itself
 * @param state for example {@code streaming}; no proof that the consumer lives
 * @param sent how far a logical slot has been decoded, or a physical one sent
 * @param replyTime when the consumer sent its last status update, by the <em>consumer's</em> clock,
 *     so only a change proves that it is alive; null before the first update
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
    boolean synchronous) {

  /** An asynchronous walsender. */
  public WalSender(
      String application,
      String state,
      @Nullable Lsn sent,
      @Nullable Instant replyTime,
      @Nullable Duration replyAge,
      @Nullable String waitEvent) {
    this(application, state, sent, replyTime, replyAge, waitEvent, false);
  }
}
