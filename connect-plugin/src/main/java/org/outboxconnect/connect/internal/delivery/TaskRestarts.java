package org.outboxconnect.connect.internal.delivery;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.RestartRequest.Reason;

/** How a task asks its connector for a successor, also if it fails in the meantime. Thread-safe. */
public final class TaskRestarts {

  private static final long OUTAGE_RESTART_SECONDS = 10;

  private final RestartRequest previous;
  private final Feedback reports;
  private final @Nullable ProducerLink link;
  private volatile boolean isRequested;

  /**
   * @param previous the request that started this task
   */
  TaskRestarts(RestartRequest previous, Feedback reports, @Nullable ProducerLink link) {
    this.previous = previous;
    this.reports = reports;
    this.link = link;
  }

  /** Asks for a task with a new producer. */
  public void request() {
    request(Reason.NEW_PRODUCER, "");
  }

  void request(Reason reason, String topic) {
    request(new RestartRequest(reason, System.currentTimeMillis(), topic, previous.windows()));
  }

  void requestAfter(int seconds, Reason reason, String topic) {
    isRequested = true;
    CompletableFuture.delayedExecutor(seconds, TimeUnit.SECONDS)
        .execute(() -> request(reason, topic));
  }

  void request(RestartRequest request) {
    isRequested = request.reason() != Reason.METRICS;
    reports.requestRestart(request);
  }

  /**
   * Call it when the task stops. An outage fails the task despite {@code errors.tolerance} if it
   * aborts a transaction or leaves the producer unusable.
   */
  public void requestLaterIfOutageFailedTask() {
    if (!isRequested && link != null && link.hasFailedInOutage()) {
      CompletableFuture.delayedExecutor(OUTAGE_RESTART_SECONDS, TimeUnit.SECONDS)
          .execute(this::request);
    }
  }

  /** Whether this task has given up on its producer. */
  public boolean isRequested() {
    return isRequested;
  }
}
