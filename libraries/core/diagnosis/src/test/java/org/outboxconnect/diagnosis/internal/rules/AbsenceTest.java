package org.outboxconnect.diagnosis.internal.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.diagnosis.Look.MB;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.Scene;

class AbsenceTest {

  private static final Duration HOUR = Duration.ofHours(1);

  private final Scene scene = Scene.healthy();

  @Test
  void should_count_from_the_first_look_without_a_consumer_when_the_server_keeps_no_account() {
    scene.next(look -> look.active = false);

    assertThat(scene.run(HOUR, look -> look.write(MB)).absence())
        .isEqualTo(new Absence(null, HOUR));
  }

  @Test
  void should_believe_the_server_when_it_has_counted_for_longer() {
    scene.look.inactiveFor = Duration.ofDays(3);

    assertThat(scene.next(look -> look.active = false).absence().inactive())
        .isEqualTo(Duration.ofDays(3));
  }

  @Test
  void should_go_on_counting_when_a_restart_of_the_server_has_ended_its_account() {
    scene.next(look -> look.active = false);
    scene.look.inactiveFor = Duration.ofSeconds(20);

    assertThat(scene.run(HOUR, look -> look.write(MB)).absence().inactive()).isEqualTo(HOUR);
  }

  @Test
  void should_count_anew_when_the_slot_was_used_between_two_looks() {
    scene.next(look -> look.active = false);
    scene.run(HOUR, look -> look.write(MB));

    assertThat(scene.next(look -> look.write(MB).confirm()).absence().inactive()).isZero();
  }

  @Test
  void should_believe_the_server_alone_when_it_is_a_copy_on_a_standby() {
    scene.look.synced = true;
    scene.look.inactiveFor = Duration.ofSeconds(2);
    scene.next(look -> look.active = false);

    assertThat(scene.run(HOUR, look -> {}).absence().inactive()).isEqualTo(Duration.ofSeconds(2));
  }

  /** The consumer's clock is ahead: by the server's its word is of this moment all the time. */
  @Test
  void should_count_from_the_last_new_word_when_the_clocks_hide_the_silence() {
    assertThat(scene.run(HOUR, look -> look.write(MB)).absence())
        .isEqualTo(new Absence(HOUR, null));
  }

  @Test
  void should_count_from_the_connection_when_the_consumer_has_never_spoken() {
    scene.look.replyTime = null;
    scene.look.pid = 5000;
    scene.next(look -> look.write(MB));

    assertThat(scene.run(HOUR, look -> look.write(MB)).absence().silence()).isEqualTo(HOUR);
  }

  @Test
  void should_not_know_of_silence_when_the_consumer_may_not_be_heard() {
    assertThat(scene.next(look -> look.senderVisible = false).absence()).isEqualTo(Absence.UNKNOWN);
  }
}
