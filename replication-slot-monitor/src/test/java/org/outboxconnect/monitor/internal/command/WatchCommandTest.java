package org.outboxconnect.monitor.internal.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.diagnosis.internal.status.ServerBuilder.aServer;
import static org.outboxconnect.diagnosis.internal.status.SlotBuilder.aSlot;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.diagnosis.Look;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.stack.process.Wait;

class WatchCommandTest {

  private static final String ESCAPE = "\u001b[";
  private static final MonitorStatus STATUS =
      Statuses.of(
          Statuses.healthy("orders"),
          Statuses.lost("bad"),
          Statuses.down("away", Reason.FAILED, "08001: Connection\nrefused"));

  @Test
  void should_show_a_table_cause_and_first_action_when_it_is_told_to_look_once() {
    FakePrograms programs = new FakePrograms(STATUS);

    assertThat(programs.run("watch", "--once")).as("one server is down").isOne();
    assertThat(programs.out())
        .contains("2026-11-30T00:20:15Z  2 slots")
        .containsPattern("SERVER +SLOT +VERDICT +RETAINED +BEHIND +LAG +TIME LEFT")
        .containsPattern("orders +outbox +healthy +0 B +0 B +0 s +unlimited")
        .containsPattern("bad +outbox +slot_lost +- +- +- +-")
        .containsPattern("bad/outbox slot_lost: .*\\.?\\R  -> \\w")
        .contains("away: 08001: Connection refused")
        .doesNotContain(ESCAPE);
    assertThat(programs.closed).isTrue();
  }

  @Test
  void should_write_sizes_and_times_as_the_page_does_when_a_slot_holds_wal_back() {
    FakePrograms programs =
        new FakePrograms(Statuses.of(Statuses.up("orders", look -> look.write(3_000 * Look.MB))));

    assertThat(programs.run("watch", "--once")).isZero();
    assertThat(programs.out())
        .contains("  1 slot" + System.lineSeparator())
        .containsPattern("orders +outbox +\\w+ +2\\.9 GiB +2\\.9 GiB +\\d+ s ");
  }

  @Test
  void should_say_below_the_table_that_an_outbox_is_late() {
    FakePrograms programs =
        new FakePrograms(Statuses.of(Statuses.polled("orders", Duration.ofMinutes(6))));

    assertThat(programs.run("watch", "--once")).isZero();
    assertThat(programs.out())
        .containsPattern("orders/public.events oldest_unpublished_too_old: .*6 min.*\\R  -> \\w");
  }

  @Test
  void should_clear_the_screen_and_use_colours_when_somebody_looks_on() {
    FakePrograms programs = new FakePrograms(STATUS);
    programs.terminal = true;

    assertThat(programs.run("watch", "--once")).as("one server is down").isOne();
    assertThat(programs.out())
        .startsWith(ESCAPE + "H" + ESCAPE + "2J")
        .contains(ESCAPE + "1;31mslot_lost" + ESCAPE + "0m")
        .contains(ESCAPE + "32mhealthy  " + ESCAPE + "0m"); // as wide as its column
  }

  @Test
  void should_use_no_colours_when_somebody_has_asked_for_none() {
    FakePrograms programs = new FakePrograms(STATUS);
    programs.terminal = true;
    programs.environment.put("NO_COLOR", "1");

    assertThat(programs.run("watch", "--once")).as("one server is down").isOne();
    assertThat(programs.out()).startsWith(ESCAPE + "H").doesNotContain("31m", "32m");
  }

  @Test
  @Timeout(20)
  void should_end_when_nobody_takes_its_tables_any_more() {
    FakePrograms programs = new FakePrograms(STATUS);
    programs.full = true;

    assertThat(programs.run("watch", "--interval", "1s")).isEqualTo(1);
    assertThat(programs.closed).isTrue();
  }

  @Test
  void should_refresh_until_it_is_ended() throws InterruptedException {
    FakePrograms programs = new FakePrograms(STATUS);
    Thread thread = new Thread(() -> programs.run("watch", "--interval", "1s"));
    thread.start();

    Wait.require(
        "two tables", Duration.ofSeconds(20), () -> programs.out().split("2 slots", -1).length > 2);
    thread.interrupt();
    thread.join(20_000);
    assertThat(thread.isAlive()).isFalse();
    assertThat(programs.closed).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"watch --once", "check"})
  void should_escape_control_characters_in_stored_text(String command) {
    FakePrograms programs =
        new FakePrograms(
            org.outboxconnect.diagnosis.internal.status.Statuses.of(
                aServer("db").with(aSlot("a")).deadLetters("x" + ESCAPE + "2J\u009b", 1)));

    programs.run(command.split(" ", -1));

    assertThat(programs.out()).contains("x\\x1b[2J\\x9b").doesNotContain(ESCAPE, "\u009b");
  }
}
