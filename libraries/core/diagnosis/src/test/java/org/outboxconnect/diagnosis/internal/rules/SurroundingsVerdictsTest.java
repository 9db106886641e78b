package org.outboxconnect.diagnosis.internal.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.diagnosis.Look.MB;
import static org.outboxconnect.diagnosis.Scene.STEP;
import static org.outboxconnect.diagnosis.Scene.says;
import static org.outboxconnect.diagnosis.internal.rules.Severity.CRITICAL;
import static org.outboxconnect.diagnosis.internal.rules.Severity.INFO;
import static org.outboxconnect.diagnosis.internal.rules.Severity.OK;
import static org.outboxconnect.diagnosis.internal.rules.Severity.WARNING;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.Look;
import org.outboxconnect.diagnosis.Scene;
import org.outboxconnect.diagnosis.internal.sample.Archiver;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.ConnectSamples;
import org.outboxconnect.diagnosis.internal.sample.Settings;

/** What is wrong around a slot, and what contradicts what others say about it. */
class SurroundingsVerdictsTest {

  private static final Consumer<Look> WELL = look -> look.write(MB).consume();

  private final Scene scene = Scene.healthy();

  @Test
  void should_name_connect_after_two_minutes_when_it_calls_an_unused_slot_running() {
    scene.look.connector = connector(ConnectSample.RUNNING);
    Consumer<Look> unused = look -> look.leave().write(MB);
    assertThat(scene.until(says(Verdict.NO_CONSUMER, WARNING), unused))
        .isEqualTo(Duration.ofMinutes(2).plus(STEP));
    assertThat(scene.next(unused).judgement().cause()).contains("[outbox] as RUNNING");
  }

  @Test
  void should_name_the_worker_when_it_has_left_the_group() {
    scene.look.connector = connector(ConnectSample.UNKNOWN);
    SlotAssessment slot = scene.run(Duration.ofMinutes(3), look -> look.leave().write(MB));
    assertThat(slot).matches(says(Verdict.NO_CONSUMER, WARNING));
    assertThat(slot.judgement().cause()).contains("worker [w:8083]");
  }

  @Test
  void should_wait_for_five_minutes_when_connect_does_not_call_it_running() {
    for (String state : List.of("UNASSIGNED", "PAUSED")) {
      Scene other = Scene.healthy();
      other.look.connector = connector(state);
      assertThat(
              other.until(says(Verdict.NO_CONSUMER, WARNING), look -> look.leave().write(10 * MB)))
          .isEqualTo(Duration.ofMinutes(5).plus(STEP));
    }
  }

  @Test
  void should_not_contradict_connect_while_a_killed_worker_is_replaced_in_time() {
    scene.look.connector = connector(ConnectSample.RUNNING);
    SlotAssessment slot = scene.run(Duration.ofSeconds(105), look -> look.leave().write(MB));
    assertThat(slot.judgement().severity()).isEqualTo(OK);
  }

  @Test
  void should_warn_at_once_when_two_connectors_name_one_slot() {
    assertThat(
            scene.next(
                WELL.andThen(look ->
                    look.connector = connector(ConnectSample.RUNNING).withRivals(Set.of("copy")))))
        .matches(says(Verdict.UNKNOWN, WARNING))
        .satisfies(slot -> assertThat(slot.judgement().cause()).contains("[outbox]", "[copy]"));
    assertThat(scene.next(WELL.andThen(look -> look.connector = connector("RUNNING"))))
        .matches(says(Verdict.HEALTHY, OK));
  }

  @Test
  void should_warn_of_consumers_that_come_and_go_and_confirm_nothing() {
    Consumer<Look> flapping =
        look -> {
          look.pid++;
          look.application = look.pid % 2 == 0 ? "one" : "two";
          look.write(2 * MB).decode().reply();
        };
    assertThat(scene.until(says(Verdict.NO_CONSUMER, WARNING), flapping))
        .isEqualTo(Duration.ofMinutes(3).plus(STEP));
    assertThat(scene.next(flapping).judgement().cause()).contains("one, two");
  }

  @Test
  void should_not_call_consumers_restless_when_they_confirm_or_were_restarted_twice() {
    assertThat(
            scene.run(
                Duration.ofMinutes(10),
                look -> {
                  look.pid++;
                  look.write(MB).consume();
                }))
        .matches(says(Verdict.HEALTHY, OK));
    scene.look.pid++;
    scene.next(look -> look.write(MB).decode().reply());
    scene.run(Duration.ofMinutes(16), WELL);
    scene.look.pid++;
    scene.next(look -> look.write(2 * MB).decode().reply());
    scene.look.pid++;
    assertThat(scene.run(Duration.ofMinutes(5), look -> look.write(2 * MB).decode().reply()))
        .matches(says(Verdict.IDLE_PINNED, INFO));
  }

  @Test
  void should_not_call_consumers_restless_when_there_is_hardly_anything_to_confirm() {
    Consumer<Look> quiet = look -> look.write(100).decode().reply();
    scene.run(Duration.ofMinutes(30), quiet);
    assertThat(scene.run(Duration.ofMinutes(5), quiet.andThen(look -> look.pid++)))
        .matches(says(Verdict.HEALTHY, OK));
  }

  @Test
  void should_call_consumers_restless_when_few_events_wait() {
    scene.run(Duration.ofMinutes(30), look -> look.write(100).decode().reply());
    assertThat(
            scene.until(
                says(Verdict.NO_CONSUMER, WARNING),
                look -> {
                  look.write(100).decode().reply();
                  look.pid++;
                  look.inserted++;
                }))
        .isEqualTo(Scene.STEP.multipliedBy(3));
  }

  @Test
  void should_warn_of_a_slot_that_nobody_has_named_only_when_others_are_named() {
    assertThat(Scene.healthy(Set.of("other")).next(WELL)).matches(says(Verdict.UNKNOWN, WARNING));
    assertThat(Scene.healthy(Set.of()).next(WELL)).matches(says(Verdict.HEALTHY, OK));
    assertThat(scene.next(WELL)).matches(says(Verdict.HEALTHY, OK));
  }

  @Test
  void should_warn_of_an_unused_logical_slot_on_a_standby_unless_it_is_a_copy() {
    scene.run(
        Duration.ofMinutes(1),
        look -> {
          look.standby = true;
          look.active = false;
        });
    assertThat(scene.until(says(Verdict.UNKNOWN, WARNING), look -> look.write(MB)))
        .isEqualTo(Duration.ofMinutes(4).plus(STEP));
    scene.look.synced = true;
    assertThat(scene.next(look -> {})).matches(says(Verdict.IDLE, OK));
  }

  @Test
  void should_find_a_gap_when_the_statistics_begin_anew_and_the_server_did_not() {
    SlotAssessment anew = scene.next(SurroundingsVerdictsTest::makeAnew);
    assertThat(anew).matches(says(Verdict.GAP, CRITICAL));
    assertThat(anew.judgement().cause()).contains("recreated");
    assertThat(scene.run(Duration.ofMinutes(59), WELL)).matches(says(Verdict.GAP, CRITICAL));
    assertThat(scene.run(Duration.ofMinutes(1), WELL)).matches(says(Verdict.HEALTHY, OK));
  }

  @Test
  void should_find_no_gap_when_another_database_has_replaced_its_slot() {
    Scene unlisted = Scene.healthy(Set.of());
    unlisted.look.inOtherDatabase = true;
    scene.look.inOtherDatabase = true;

    assertThat(unlisted.next(SurroundingsVerdictsTest::makeAnew).judgement(Verdict.GAP)).isEmpty();
    assertThat(scene.next(SurroundingsVerdictsTest::makeAnew).judgement(Verdict.GAP))
        .as("a slot that the configuration expects")
        .isPresent();
  }

  @Test
  void should_find_no_gap_when_a_restart_a_crash_or_somebody_has_emptied_the_statistics() {
    assertThat(
            scene.next(look -> {
              makeAnew(look);
              look.startedAt = look.now;
            }))
        .matches(says(Verdict.HEALTHY, OK));

    Scene crashed = Scene.healthy();
    crashed.run(STEP, WELL.andThen(look -> look.inserted = 100));
    assertThat(
            crashed.next(look -> {
              makeAnew(look);
              look.inserted = 0; // the same crash takes these along
            }))
        .matches(says(Verdict.HEALTHY, OK));

    Scene reset = Scene.healthy();
    assertThat(
            reset.next(look -> {
              makeAnew(look);
              look.statisticsReset = look.now;
            }))
        .matches(says(Verdict.HEALTHY, OK));
  }

  /** Where no outbox is watched, none of its counters falls. */
  @Test
  void should_find_no_gap_when_a_crash_shows_in_the_statistics_of_the_server_alone() {
    Scene crashed = Scene.healthy();
    Instant before = crashed.look.now;
    crashed.look.archiver = new Archiver(0, 0, null, null, before);
    crashed.run(STEP, WELL);
    assertThat(
            crashed.next(look -> {
              makeAnew(look);
              look.archiver = new Archiver(0, 0, null, null, look.now);
            }))
        .matches(says(Verdict.HEALTHY, OK));
    assertThat(crashed.run(Duration.ofMinutes(5), WELL)).matches(says(Verdict.HEALTHY, OK));
    assertThat(crashed.next(SurroundingsVerdictsTest::makeAnew))
        .matches(says(Verdict.GAP, CRITICAL));
  }

  @Test
  void should_find_no_gap_when_the_slot_was_made_anew_and_nothing_was_written_in_between() {
    scene.run(STEP, WELL);

    assertThat(
            scene
                .next(look -> {
                  look.write(200).consume();
                  look.transactions = 0;
                })
                .judgement(Verdict.GAP))
        .isEmpty();
  }

  private static void makeAnew(Look look) {
    look.write(2 * MB);
    look.consume();
    look.transactions = 0;
  }

  @Test
  void should_say_that_it_is_not_the_slot_when_the_archiver_fails_for_long() {
    Consumer<Look> failing =
        WELL.andThen(look ->
            look.archiver = new Archiver(5, 9, Duration.ofHours(1), Duration.ofSeconds(10), null));
    assertThat(scene.until(says(Verdict.UNKNOWN, WARNING), failing))
        .isEqualTo(Duration.ofMinutes(15).plus(STEP));
    assertThat(scene.next(failing).judgement().cause()).contains("archiver");
    assertThat(
            scene.next(
                WELL.andThen(look ->
                    look.archiver =
                        new Archiver(6, 9, Duration.ofSeconds(1), Duration.ofHours(1), null))))
        .matches(says(Verdict.HEALTHY, OK));
  }

  @Test
  void should_say_that_it_is_not_the_slot_when_the_directory_holds_much_more() {
    scene.look.settings.put("max_wal_size", new Settings.Value("1024", "MB"));
    scene.look.walDirectoryBytes = 2_000 * MB;
    assertThat(scene.run(Duration.ofHours(1), WELL)).matches(says(Verdict.HEALTHY, OK));
    scene.look.walDirectoryBytes = 5_000 * MB;
    assertThat(scene.until(says(Verdict.UNKNOWN, INFO), WELL))
        .isEqualTo(Duration.ofMinutes(15).plus(STEP));
    assertThat(scene.next(WELL).judgement().evidence())
        .contains(new Judgement.Evidence("wal_directory_bytes", 5_000 * MB));
  }

  private static ConnectSample connector(String task) {
    return ConnectSamples.of(
        "outbox", "RUNNING", List.of(new ConnectSample.Task(0, task, "w:8083")), null);
  }
}
