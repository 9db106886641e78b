package org.outboxconnect.monitor.internal.alert;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.net.URI;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Backoff;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.monitor.internal.config.WebhookConfig;

/**
 * Logs findings and posts them to webhooks; docs/operations/monitoring.md describes when a finding
 * becomes an alert.
 *
 * <p>A failed delivery is retried with backoff until a newer message of the same alert replaces it.
 * Each webhook has its own daemon thread, so that an unresponsive webhook delays nothing else.
 * Thread-safe.
 */
public final class Alerts implements AutoCloseable {

  private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(5));

  private final AlertMetrics metrics = new AlertMetrics();
  private final PollTracker tracker = new PollTracker();
  private final AlertLog log = new AlertLog();
  private final List<Webhook> webhooks;
  private final HeadroomAlerts headroom;

  /**
   * Creates an instance whose alerts link to the monitor's runbooks. It uses the given thresholds
   * for the {@link HeadroomAlerts}, which warn that a slot is running out of room for WAL.
   */
  public Alerts(List<WebhookConfig> webhooks, InstantSource clock, URI monitor, Thresholds limits) {
    this(webhooks, clock, BACKOFF, monitor, limits);
  }

  Alerts(
      List<WebhookConfig> webhooks,
      InstantSource clock,
      Backoff backoff,
      @Nullable URI monitor,
      Thresholds limits) {
    this.headroom = new HeadroomAlerts(limits);
    this.webhooks =
        webhooks.stream()
            .map(config -> new Webhook(config, clock, metrics, backoff, monitor))
            .toList();
  }

  /**
   * Registers the metrics that count deliveries, failed deliveries and firing alerts. Call it only
   * once for each registry.
   */
  public void registerIn(PrometheusRegistry registry) {
    metrics.register(registry, webhooks);
  }

  /**
   * Updates the alerts from the monitor's status after a poll. This method logs the resulting
   * messages and queues them for the webhooks. It never waits for a webhook.
   */
  public synchronized void accept(MonitorStatus status) {
    for (PollResult poll : tracker.of(status)) {
      PollResult pollResult = headroom.addTo(poll, status.slots());
      log.see(pollResult);
      webhooks.forEach(webhook -> webhook.see(pollResult));
    }
  }

  /** Stops the threads; undelivered messages are lost. */
  @Override
  public void close() {
    webhooks.forEach(Webhook::close);
  }
}
