package org.outboxconnect.connect.internal.delivery;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.restart.RestartChannel;
import org.outboxconnect.connect.internal.delivery.restart.RestartRequest;
import org.outboxconnect.connect.internal.delivery.restart.StoreRestarts;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.postgresql.internal.Reports;
import org.outboxconnect.relay.store.OutboxStore;

/** Lets a task report errors to operators, and ask its connector for a restart. */
public final class Feedback {

  private static final long LAST_REPORT_MILLIS = 1_000;

  private final Consumer<String> errors;
  private final Consumer<@Nullable String> quarantined;
  private final Runnable write;
  private final Consumer<RestartRequest> restarts;
  private final AtomicLong refusals = new AtomicLong();

  Feedback(
      Consumer<String> errors,
      Consumer<@Nullable String> quarantined,
      Runnable write,
      Consumer<RestartRequest> restarts) {
    this.errors = errors;
    this.quarantined = quarantined;
    this.write = write;
    this.restarts = restarts;
  }

  /** Creates the feedback that goes through PostgreSQL. */
  public static Feedback of(Reports reports, RestartChannel channel) {
    return new Feedback(reports::error, reports::quarantined, reports::write, channel::send);
  }

  /** Creates the feedback that goes through a store other than PostgreSQL. */
  public static Feedback of(OutboxStore store, StoreRestarts channel) {
    return new Feedback(store::countError, table -> {}, store::writeErrors, channel::send);
  }

  /**
   * Counts a publish error, which is a failure to deliver an event. The errors are later written to
   * the database, where operators can see them.
   *
   * @param cause a description that contains no payload or secret
   */
  public void error(String cause) {
    errors.accept(cause);
  }

  /**
   * Records that Kafka has refused a record. This method counts a publish error, and also
   * increments a separate counter of refusals. The task compares that counter with the producer's
   * own error metric, which may include the same refusals. If the metric is higher, the producer
   * has had errors that the task has not reported yet.
   */
  public void refusal(String cause) {
    refusals.incrementAndGet();
    error(cause);
  }

  long refusals() {
    return refusals.get();
  }

  void quarantined(@Nullable String table) {
    quarantined.accept(table);
  }

  void write() {
    write.run();
  }

  /**
   * Writes the remaining reports to the database when the task stops. This method waits only
   * briefly for the write, because Connect is waiting for the task to stop.
   */
  void writeLast() {
    Daemons.runAndWait("outbox-reports", write, LAST_REPORT_MILLIS);
  }

  void requestRestart(RestartRequest request) {
    restarts.accept(request);
  }
}
