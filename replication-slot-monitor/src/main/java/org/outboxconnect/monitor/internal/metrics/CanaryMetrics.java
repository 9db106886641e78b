package org.outboxconnect.monitor.internal.metrics;

import static io.prometheus.metrics.model.snapshots.Unit.SECONDS;

import java.util.List;
import org.outboxconnect.diagnosis.internal.status.CanaryStatus;

/**
 * Metrics about the canary, which is the monitor's test of how long a connector takes to confirm a
 * WAL position, and optionally to deliver a test message to Kafka.
 */
final class CanaryMetrics {

  static final Group<CanaryStatus> GROUP =
      new Group<CanaryStatus>(
              List.of("server", "slot"),
              canary -> List.of(canary.server(), canary.slot()),
              canary -> false)
          .gauge(
              "outbox_canary_confirmed_seconds",
              SECONDS,
              "Time until the connector confirmed the latest confirmed canary",
              canary -> Numbers.seconds(canary.confirmedAfter()))
          .gauge(
              "outbox_canary_waiting_seconds",
              SECONDS,
              "Age of the oldest unconfirmed canary; 0 if there is none",
              canary -> Numbers.seconds(canary.waiting()))
          .gauge(
              "outbox_canary_arrived_seconds",
              SECONDS,
              "Time until the latest canary that arrived was seen in Kafka",
              canary -> Numbers.seconds(canary.arrivedAfter()))
          .gauge(
              "outbox_canary_arrival_waiting_seconds",
              SECONDS,
              "Age of the oldest canary that has not been seen in Kafka, confirmed or not; 0 if there is none",
              canary -> Numbers.seconds(canary.arrivalWaiting()));

  private CanaryMetrics() {}
}
