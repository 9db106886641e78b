package org.outboxconnect.it.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator.ReplaceUnderscores;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.it.cdc.CdcRoad;
import org.outboxconnect.testing.RequiredTool;

/**
 * The pattern's own check: the relay is stopped for real, and the rule that everybody gets says so.
 * One monitor watches an outbox with a CDC relay and a polled one.
 *
 * <p>Time is scaled: one real second stands for one scrape interval, and the ages that the monitor
 * reports are multiplied accordingly. The rules are evaluated as shipped.
 */
@Tag("ci")
@RequiredTool("promtool")
@DisplayNameGeneration(ReplaceUnderscores.class)
class OldestUnpublishedAlertIT {

  private static final String ALERT = "OutboxOldestUnpublishedTooOld";
  private static final String AGE = "outbox_table_oldest_unpublished_age_seconds";
  private static final Pattern AGE_SAMPLE = Pattern.compile("(?m)^(" + AGE + "\\{.*}) (\\S+)$");

  // In scaled time. OUTAGE includes the real minute for which the monitor lets the insert
  // statistics of a transient outbox settle before it reports an age.
  private static final Duration HEALTHY = Duration.ofMinutes(6);
  private static final Duration OUTAGE = Duration.ofMinutes(30);
  private static final Duration LONGEST_FOR_CLAUSE = Duration.ofMinutes(2);
  private static final double CRITICAL_AGE = 300;

  @RegisterExtension static final CdcRoad ROAD = new CdcRoad();

  private final Scrapes scrapes = new Scrapes();
  private boolean polled = true;

  @Test
  void should_fire_when_the_relay_is_stopped_and_be_silent_while_it_runs(@TempDir Path folder)
      throws Exception {
    ROAD.createConnector();
    createPolledOutbox();
    try (MonitorProgram monitor = MonitorProgram.start(ROAD.stack().workFolder(), settings())) {
      watch(monitor, HEALTHY);
      ROAD.stopConnector();
      polled = false;
      watchUntilLate(monitor);
      watch(monitor, LONGEST_FOR_CLAUSE);
    }

    for (int second = 3 * Scrapes.SECONDS;
        second < HEALTHY.toSeconds();
        second += 4 * Scrapes.SECONDS) {
      assertThat(Rules.evaluate(folder, scrapes, ALERT, second)).isEmpty();
    }
    assertThat(
            Rules.evaluate(
                folder,
                scrapes,
                ALERT,
                scrapes.newest(),
                fires("sales", "critical"),
                fires("polled", "critical"),
                fires("sales", "warning"),
                fires("polled", "warning")))
        .isEmpty();
  }

  private static String fires(String schema, String severity) {
    return "schema=\"%s\",server=\"main\",severity=\"%s\",table=\"outbox\""
        .formatted(schema, severity);
  }

  private static void createPolledOutbox() throws SQLException {
    ROAD.run(
        "CREATE SCHEMA polled",
        "SELECT outbox_create('polled', 'outbox')",
        "CREATE ROLE watcher LOGIN PASSWORD 'watcher' IN ROLE pg_monitor, outbox_monitor",
        "GRANT USAGE ON SCHEMA polled, sales TO watcher",
        "GRANT SELECT (created_at, published_at, position) ON polled.outbox TO watcher");
  }

  private static String settings() {
    return """
        poll-interval: 1s
        servers:
          - name: main
            url: %s
            user: watcher
            password: watcher
            slots:
              expected: [outbox]
            outboxes:
              - {schema: sales, table: outbox, mode: transient, slot: outbox, publication: outbox}
              - {schema: polled, table: outbox, mode: polling}
        """
        .formatted(ROAD.stack().postgres().jdbcUrl("shop"));
  }

  private void watch(MonitorProgram monitor, Duration time) throws Exception {
    for (long second = 0; second < time.toSeconds(); second += Scrapes.SECONDS) {
      writeForOneSecond();
      scrapes.add(withScaledAges(monitor.scrape()));
    }
  }

  private static String withScaledAges(String scrape) {
    return AGE_SAMPLE
        .matcher(scrape)
        .replaceAll(age -> "$1 " + Double.parseDouble(age.group(2)) * Scrapes.SECONDS);
  }

  private void watchUntilLate(MonitorProgram monitor) throws Exception {
    long end = scrapes.newest() + OUTAGE.toSeconds();
    while (!(isLate("sales") && isLate("polled"))) {
      assertThat((long) scrapes.newest()).as("both outboxes are late by now").isLessThan(end);
      watch(monitor, Duration.ofSeconds(Scrapes.SECONDS));
    }
  }

  private boolean isLate(String schema) {
    String series = "%s{schema=\"%s\",server=\"main\",table=\"outbox\"}".formatted(AGE, schema);
    return scrapes.last(series).orElse(0) > CRITICAL_AGE;
  }

  /** Both outboxes get an event; the polling relay marks what it has published. */
  private void writeForOneSecond() throws SQLException {
    long end = System.nanoTime() + Duration.ofSeconds(1).toNanos();
    ROAD.write(List.of(OutboxEvent.of("Order", "o-1", "OrderPlaced", "{}")));
    ROAD.run(
        "INSERT INTO polled.outbox (id, aggregate_type, aggregate_id, event_type, payload)"
            + " VALUES (gen_random_uuid(), 'Order', 'o-1', 'OrderPlaced', '{}')");
    if (polled) {
      ROAD.run("UPDATE polled.outbox SET published_at = now() WHERE published_at IS NULL");
    }
    while (System.nanoTime() < end) {
      LockSupport.parkNanos(end - System.nanoTime());
    }
  }
}
