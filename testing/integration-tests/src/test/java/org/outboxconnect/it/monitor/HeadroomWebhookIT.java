package org.outboxconnect.it.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/** A webhook with default settings, on a monitor whose metrics something reads. */
@Tag("extended")
class HeadroomWebhookIT {

  private static final String SETTINGS =
      """
      poll-interval: 1s
      servers: [{name: main, url: 'jdbc:postgresql://%s:%d/postgres', user: %s, password: '%s'}]
      """;

  @AutoClose private final WorkFolder folder = WorkFolder.create();

  @Test
  void should_alert_on_headroom_when_the_metrics_are_scraped() throws Exception {
    try (PostgresServer postgres = PostgresServer.builder().start(folder);
        Connection connection = postgres.connect();
        Statement sql = connection.createStatement();
        Receiver webhook = new Receiver()) {
      sql.execute("SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
      String settings =
          SETTINGS.formatted(
              postgres.host(), postgres.port(), postgres.user(), postgres.password());
      try (MonitorProgram monitor = MonitorProgram.start(folder, settings + webhook.settings())) {
        assertThat(monitor.scrape()).contains("outbox_alerts_firing");

        postgres.set("max_slot_wal_keep_size", "16MB");
        for (int segment = 0; segment < 4; segment++) {
          sql.execute("SELECT pg_logical_emit_message(false, 'filler', ''), pg_switch_wal()");
        }

        Receiver.Alert alert =
            webhook.await(
                "the unreserved slot",
                Duration.ofSeconds(45),
                each -> each.text("/finding").equals("slot_unreserved"));
        assertThat(alert.text("/severity")).isEqualTo("critical");
      }
    }
  }
}
