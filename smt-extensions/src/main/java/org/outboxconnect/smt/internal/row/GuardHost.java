package org.outboxconnect.smt.internal.row;

import java.util.function.Consumer;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * The services that the task of {@code OutboxCdcSource} provides to the SMT {@code OutboxGuard}.
 * That SMT is called the <i>guard</i>. Connect gives an SMT no access to the task, but runs the SMT
 * on the task's thread. The task therefore passes this object to the guard in a thread-local
 * variable.
 *
 * @param validates whether the task validates each event itself and parks the invalid ones, which
 *     means that it stores them in the database instead of sending them. If so, no invalid event
 *     reaches the guard.
 * @param keeper a callback that stores the complete event in the database, and throws if that
 *     fails. The guard calls the callback when it quarantines an event that is too large to fit
 *     completely into a record of the quarantine topic.
 * @param remedy the advice that the guard adds to its error message when an invalid event makes the
 *     task fail. It tells the operator how to make the connector continue past that event.
 * @param onward a callback that receives each record which the guard passes on, including those for
 *     the quarantine topic. The task can then create the record's topic.
 */
public record GuardHost(
    boolean validates, Consumer<CapturedRow> keeper, String remedy, Consumer<SourceRecord> onward) {

  private static final GuardHost NONE =
      new GuardHost(
          false,
          row -> {},
          "set on.violation=quarantine on this SMT, as transforms.guard.on.violation in the presets, but first raise payload.max.bytes for an event that exceeds it, or its payload is lost; updating the row does not change the WAL",
          record -> {});
  private static final ThreadLocal<@Nullable GuardHost> CURRENT = new ThreadLocal<>();

  /**
   * Makes the given services available to a guard that runs on the current thread. Null removes
   * them.
   */
  public static void setForThread(@Nullable GuardHost host) {
    CURRENT.set(host);
  }

  /**
   * Returns the services that were set for the current thread. If the thread does not belong to a
   * task of {@code OutboxCdcSource}, the result is a default that neither parks nor stores events.
   */
  public static GuardHost current() {
    GuardHost host = CURRENT.get();
    return host == null ? NONE : host;
  }
}
