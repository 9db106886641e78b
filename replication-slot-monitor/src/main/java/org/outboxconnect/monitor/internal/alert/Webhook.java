package org.outboxconnect.monitor.internal.alert;

import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.URI;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Backoff;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.monitor.internal.alert.Post.Outcome;
import org.outboxconnect.monitor.internal.config.WebhookConfig;

/**
 * Sends alerts to one webhook. It queues the messages and delivers them on its own thread, which
 * starts when the first message is queued. Thread-safe.
 */
final class Webhook implements AutoCloseable {

  private static final Logger LOG = System.getLogger(Webhook.class.getName());
  private static final int MAX_WAITING = 1_000;
  private static final Duration PATIENCE = Duration.ofSeconds(15);

  private final WebhookConfig config;
  private final InstantSource clock;
  private final CounterDataPoint deliveries;
  private final CounterDataPoint failedAttempts;
  private final Backoff backoff;
  private final @Nullable URI monitor;
  private final AlertTracker tracker;
  private final Undelivered undelivered = new Undelivered(MAX_WAITING);
  private volatile int firing;
  private @Nullable Thread thread;
  private boolean closed;

  Webhook(
      WebhookConfig config,
      InstantSource clock,
      AlertMetrics metrics,
      Backoff backoff,
      @Nullable URI monitor) {
    this.monitor = monitor;
    this.config = config;
    this.clock = clock;
    this.deliveries = metrics.deliveries.labelValues(config.name());
    this.failedAttempts = metrics.failures.labelValues(config.name());
    this.backoff = backoff;
    this.tracker = new AlertTracker(config.minimum(), config.repeatInterval());
  }

  String name() {
    return config.name();
  }

  int firing() {
    return firing;
  }

  /**
   * Queues the alert messages that result from one poll of a database server. This method never
   * waits for the network.
   */
  synchronized void see(PollResult pollResult) {
    boolean wantsHeadroom = config.headroomAlerts() != WebhookConfig.HeadroomMode.NEVER;
    List<Finding> findings =
        pollResult.findings().stream()
            .filter(each -> wantsHeadroom || !each.kind().isAboutHeadroom())
            .toList();
    tracker
        .see(new PollResult(pollResult.at(), pollResult.server(), pollResult.polled(), findings))
        .forEach(this::enqueue);
    firing = tracker.firing();
  }

  private void enqueue(AlertMessage message) {
    if (!undelivered.add(message)) {
      failedAttempts.inc();
      LOG.log(
          Level.ERROR,
          "Webhook [{0}]: too many messages are waiting, so the oldest was dropped",
          name());
    }
    if (thread == null && !closed) {
      thread = Daemons.named("alerts-" + name()).newThread(this::deliver);
      thread.start();
    }
  }

  private void deliver() {
    try {
      Post post = new Post(PATIENCE);
      int failures = 0;
      while (!Thread.currentThread().isInterrupted()) {
        failures = deliver(undelivered.awaitFirst(), post, failures);
        if (failures > 0) {
          Thread.sleep(backoff.after(failures).toMillis());
        }
      }
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Makes one attempt to deliver a message, and returns the updated number of consecutive failed
   * attempts. The result is 0 if the webhook has accepted the message, or has rejected it for good.
   */
  private int deliver(AlertMessage message, Post post, int failuresBefore)
      throws InterruptedException {
    Outcome outcome =
        post.send(
            config.url(), () -> AlertBody.of(message, config.format(), clock.instant(), monitor));
    if (outcome.kind() == Outcome.Kind.FAILED) {
      failedAttempts.inc();
      if (failuresBefore == 0) { // Log only the first failure in a series of failures.
        LOG.log(Level.WARNING, "Webhook [{0}] failed ({1}); retrying", name(), outcome.why());
      }
      return failuresBefore + 1;
    }
    undelivered.remove(message);
    if (outcome.kind() == Outcome.Kind.REFUSED) {
      failedAttempts.inc();
      LOG.log(
          Level.ERROR,
          "Webhook [{0}] rejected a message ({1}). [Hint: check its format setting]",
          name(),
          outcome.why());
    } else {
      deliveries.inc();
      if (failuresBefore > 0) {
        LOG.log(Level.INFO, "Webhook [{0}] accepts messages again", name());
      }
    }
    return 0;
  }

  @Override
  public synchronized void close() {
    closed = true;
    if (thread != null) {
      thread.interrupt();
    }
  }
}
