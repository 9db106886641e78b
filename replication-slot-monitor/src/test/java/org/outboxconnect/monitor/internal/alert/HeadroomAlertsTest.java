package org.outboxconnect.monitor.internal.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.sample.WalStatus;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ServerBuilder;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;
import org.outboxconnect.diagnosis.internal.status.SlotBuilder;
import org.outboxconnect.monitor.internal.config.WebhookConfig;
import org.outboxconnect.monitor.internal.config.WebhookConfig.HeadroomMode;

class HeadroomAlertsTest {

  private final PrometheusRegistry registry = new PrometheusRegistry();
  private final SlotBuilder slot = SlotBuilder.aSlot("outbox");
  private Instant now = ServerBuilder.NOW;
  private int polls;

  @ParameterizedTest
  @CsvSource({
    "slot_unreserved, critical, 1",
    "slot_exhaustion, critical, 6",
    "slot_exhaustion, warning, 16",
    "slot_too_small, warning, 31"
  })
  void should_alert_a_webhook_and_add_no_finding_when_the_condition_lasts(
      String alert, String severity, int minute) throws IOException {
    switch (alert) {
      case "slot_unreserved" -> slot.walStatus(WalStatus.UNRESERVED);
      case "slot_exhaustion" -> slot.room(1, 1, severity.equals("critical") ? 3_600 : 36_000);
      default -> slot.room(1, 1, Double.POSITIVE_INFINITY).roughly();
    }
    try (Receiver receiver = new Receiver();
        Alerts alerts = alerts(receiver, HeadroomMode.ALWAYS)) {
      poll(alerts, 40);
      receiver.await(1);

      assertThat(receiver.bodies().get(0))
          .contains(
              "\"alert\":\"%1$s\",\"finding\":\"%1$s\",\"severity\":\"%2$s\""
                  .formatted(alert, severity),
              at(minute));
      assertThat(status().findings()).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({"ALWAYS, slot_unreserved", "AUTO, slot_unreserved", "NEVER, slot_lost"})
  void should_send_the_alert_unless_it_is_turned_off(HeadroomMode mode, String first)
      throws IOException {
    try (Receiver receiver = new Receiver();
        Alerts alerts = alerts(receiver, mode)) {
      slot.walStatus(WalStatus.UNRESERVED);
      poll(alerts, 10);
      slot.lost("wal_removed");
      poll(alerts, 1);
      receiver.await(1);

      assertThat(receiver.bodies().get(0)).contains("\"alert\":\"%s\"".formatted(first));
    }
  }

  @Test
  void should_resolve_the_alert_when_the_slot_recovers() throws IOException {
    try (Receiver receiver = new Receiver();
        Alerts alerts = alerts(receiver, HeadroomMode.ALWAYS)) {
      slot.walStatus(WalStatus.UNRESERVED);
      poll(alerts, 20);
      receiver.await(1);
      slot.walStatus(WalStatus.RESERVED);
      poll(alerts, 3);
      receiver.await(2);

      assertThat(receiver.bodies().get(0)).contains("firing", at(1));
      assertThat(receiver.bodies().get(1)).contains("resolved", at(22));
    }
  }

  private Alerts alerts(Receiver receiver, HeadroomMode mode) {
    WebhookConfig webhook =
        new WebhookConfig(
            "on-call",
            receiver::address,
            WebhookConfig.Format.JSON,
            Severity.WARNING,
            Duration.ofHours(4),
            mode);
    Alerts alerts =
        new Alerts(List.of(webhook), () -> now, URI.create("http://monitor"), Thresholds.DEFAULTS);
    alerts.registerIn(registry);
    return alerts;
  }

  private void poll(Alerts alerts, int minutes) {
    for (int minute = 0; minute < minutes; minute++) {
      registry.scrape();
      alerts.accept(status());
      now = now.plusSeconds(60);
    }
  }

  private MonitorStatus status() {
    ServerStatus seen =
        ServerBuilder.aServer("main")
            .with(slot)
            .polled("events", Duration.ZERO)
            .seenAgo(Duration.between(now, ServerBuilder.NOW))
            .build();
    ServerStatus server = new ServerStatus("main", seen.look(), null, now, ++polls, 0, List.of());
    return new MonitorStatus(
        now, Duration.ofMinutes(1), List.of(server), List.of(), List.of(), Thresholds.DEFAULTS);
  }

  private static String at(int minute) {
    return "\"at\":\"%s\",\"sent_at\"".formatted(ServerBuilder.NOW.plusSeconds(60L * minute));
  }
}
