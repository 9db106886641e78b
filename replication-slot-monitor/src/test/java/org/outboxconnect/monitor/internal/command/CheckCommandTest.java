package org.outboxconnect.monitor.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.monitor.internal.config.MonitorConfig;

class CheckCommandTest {

  @Test
  void should_end_with_0_and_figures_when_all_is_well() {
    FakePrograms programs = new FakePrograms(Statuses.of(Statuses.healthy("orders")));

    assertThat(programs.run("check")).isZero();
    assertThat(programs.out().lines()).hasSize(1);
    assertThat(programs.out())
        .startsWith("OK - orders/outbox healthy | ")
        .contains("'orders/outbox retained'=0B;10737418240;;0;")
        .contains("'orders/outbox lag'=0s;;;0;");
    assertThat(programs.closed).isTrue();
  }

  @Test
  void should_be_unknown_and_say_so_elsewhere_when_its_line_cannot_be_written() {
    FakePrograms programs = new FakePrograms(Statuses.of(Statuses.healthy("orders")));
    programs.full = true;

    assertThat(programs.run("check")).isEqualTo(3);
    assertThat(programs.err()).startsWith("UNKNOWN - ").hasLineCount(1);
  }

  @Test
  void should_print_one_line_with_one_separator_whatever_the_names_contain() {
    FakePrograms programs = new FakePrograms(Statuses.of(Statuses.healthy("eu|west\n=1")));

    assertThat(programs.run("check")).isZero();
    assertThat(programs.out()).hasLineCount(1).containsOnlyOnce("|").contains("'eu_west__1/outbox");
  }

  @Test
  void should_end_with_2_and_say_why_when_a_slot_is_lost() {
    FakePrograms programs =
        new FakePrograms(Statuses.of(Statuses.healthy("good"), Statuses.lost("bad")));

    assertThat(programs.run("check")).isEqualTo(2);
    assertThat(programs.out()).startsWith("CRITICAL - bad/outbox slot_lost: ");
    assertThat(programs.out().lines()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"0,0,OK", "61,1,WARNING", "301,2,CRITICAL"})
  void should_tell_how_late_a_polled_outbox_is(long seconds, int code, String word) {
    FakePrograms programs =
        new FakePrograms(Statuses.of(Statuses.polled("orders", Duration.ofSeconds(seconds))));

    assertThat(programs.run("check")).isEqualTo(code);
    assertThat(programs.out())
        .startsWith(word + " - orders/public.events")
        .contains("| 'orders/public.events oldest_unpublished'=%ds;60;300;0;".formatted(seconds));
  }

  @Test
  void should_end_with_3_when_a_polled_outbox_may_not_be_read() {
    FakePrograms programs = new FakePrograms(Statuses.of(Statuses.polled("orders", null)));

    assertThat(programs.run("check")).isEqualTo(3);
    assertThat(programs.out().strip())
        .startsWith("UNKNOWN - orders/public.events status_unknown: ")
        .contains("outbox_monitor");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "FAILED|08001: Connection refused|2|CRITICAL",
        "FAILED|57P03: the database system is starting up|2|CRITICAL",
        "FAILED|53300: too many clients|2|CRITICAL",
        "TIMED_OUT|the poll took longer than 12 s|2|CRITICAL",
        "FAILED|28P01: password authentication failed|2|CRITICAL",
        "FAILED|28000: no pg_hba.conf entry|2|CRITICAL",
        "FAILED|3D000: database does not exist|2|CRITICAL",
        "FAILED|the poll failed: no such file|3|UNKNOWN"
      })
  void should_be_critical_when_nobody_can_watch_a_server(
      Reason reason, String detail, int code, String word) {
    FakePrograms programs = new FakePrograms(Statuses.of(Statuses.down("orders", reason, detail)));

    assertThat(programs.run("check")).isEqualTo(code);
    assertThat(programs.out().strip()).isEqualTo(word + " - orders: " + detail);
  }

  @Test
  void should_end_with_3_and_one_line_when_the_settings_are_wrong() {
    FakePrograms programs = new FakePrograms();
    programs.environment.put("OUTBOX_MONITOR_LISTEN", "nowhere");
    programs.environment.put("OUTBOX_MONITOR_POLL_INTERVAL", "never");

    assertThat(programs.run("check")).isEqualTo(3);
    assertThat(programs.out().lines())
        .singleElement()
        .asString()
        .startsWith("UNKNOWN - The configuration has 2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--sample=soon", "--sample=0s", "--bogus", "--server=other"})
  void should_end_with_3_and_one_line_when_the_command_line_is_wrong(String argument) {
    FakePrograms programs = new FakePrograms(Statuses.of(Statuses.healthy("orders")));

    assertThat(programs.run("check", argument)).isEqualTo(3);
    assertThat(programs.out().lines()).singleElement().asString().startsWith("UNKNOWN - ");
  }

  @Test
  void should_look_at_one_server_and_slot_when_it_is_told_to() {
    FakePrograms programs = new FakePrograms(Statuses.of(Statuses.lost("orders")));

    assertThat(programs.run("check", "--server", "orders", "--slot", "other")).isEqualTo(3);
    assertThat(programs.out()).startsWith("UNKNOWN - Slot [other]");
  }

  @Test
  void should_neither_write_nor_restart_nor_post() {
    FakePrograms programs = new FakePrograms(Statuses.of(Statuses.healthy("orders")));
    programs.environment.put("OUTBOX_MONITOR_SERVERS_0_CANARY_SLOTS_0", "outbox");
    programs.environment.put("OUTBOX_MONITOR_HISTORY_DIRECTORY", "/var/lib/monitor");
    programs.environment.put("OUTBOX_MONITOR_CONNECT_CLUSTERS_0_NAME", "main");
    programs.environment.put("OUTBOX_MONITOR_CONNECT_CLUSTERS_0_URLS_0", "http://connect:8083");
    programs.environment.put("OUTBOX_MONITOR_CONNECT_CLUSTERS_0_CONNECTORS_0_NAME", "outbox");
    programs.environment.put("OUTBOX_MONITOR_CONNECT_CLUSTERS_0_CONNECTORS_0_SERVER", "orders");
    programs.environment.put("OUTBOX_MONITOR_CONNECT_CLUSTERS_0_CONNECTORS_0_SLOT", "outbox");
    programs.environment.put(
        "OUTBOX_MONITOR_CONNECT_CLUSTERS_0_RESTART_FAILED_TASKS_ATTEMPTS", "3");
    programs.environment.put("OUTBOX_MONITOR_WEBHOOKS_0_NAME", "chat");
    programs.environment.put("OUTBOX_MONITOR_WEBHOOKS_0_URL", "https://chat");

    assertThat(programs.run("check", "--sample", "7s")).isZero();
    MonitorConfig config = programs.polled.get(0);
    assertThat(config.pollInterval()).isEqualTo(Duration.ofSeconds(7));
    assertThat(config.servers().get(0).canary()).isNull();
    assertThat(config.historyDirectory()).isNull();
    assertThat(config.connectClusters()).hasSize(1);
    assertThat(config.connectClusters().get(0).restart()).isNull();
    assertThat(config.webhooks()).isEmpty();
  }
}
