package org.outboxconnect.monitor.internal.alert;

import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.List;

/**
 * The Prometheus metrics about the delivery of alerts to webhooks. The time series of each webhook
 * exist from the monitor's start, even before the first alert is sent.
 */
final class AlertMetrics {

  private static final String LABEL = "webhook";

  final Counter deliveries =
      Counter.builder()
          .name("outbox_alert_deliveries_total")
          .help("Messages that the webhook has accepted.")
          .labelNames(LABEL)
          .build();
  final Counter failures =
      Counter.builder()
          .name("outbox_alert_delivery_failures_total")
          .help("Failed delivery attempts, and dropped messages.")
          .labelNames(LABEL)
          .build();

  void register(PrometheusRegistry registry, List<Webhook> webhooks) {
    registry.register(deliveries);
    registry.register(failures);
    registry.register(
        GaugeWithCallback.builder()
            .name("outbox_alerts_firing")
            .help("Alerts that were sent to the webhook and are not resolved.")
            .labelNames(LABEL)
            .callback(callback ->
                webhooks.forEach(webhook -> callback.call(webhook.firing(), webhook.name())))
            .build());
  }
}
