package org.outboxconnect.monitor.internal.alert;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.diagnosis.internal.status.Subject;
import org.outboxconnect.diagnosis.internal.status.Words;

class AlertTrackerTest {

  private static final Duration REPEAT = Duration.ofHours(4);
  private static final Subject SLOT = Polls.subject("outbox");
  private static final Subject OUTBOX =
      new Subject("main", Subject.Type.OUTBOX, "public", "outbox");
  private static final Subject SERVER = Subject.of("main");

  private final AlertTracker tracker = new AlertTracker(Severity.WARNING, REPEAT);
  private Instant now = Instant.parse("2026-11-30T00:00:00Z");

  @Test
  void should_tell_at_the_second_poll_when_something_is_wrong() {
    assertThat(see(warning("lagging"))).isEmpty();
    assertThat(see(warning("lagging"))).containsExactly("new lagging warning");
    assertThat(see(warning("lagging"))).isEmpty();
    assertThat(tracker.firing()).isEqualTo(1);
  }

  @Test
  void should_tell_nothing_when_it_was_wrong_at_one_poll_only() {
    assertThat(see(warning("lagging"))).isEmpty();
    assertThat(see()).isEmpty();
    assertThat(see(warning("lagging"))).isEmpty();
    assertThat(see()).isEmpty();
    assertThat(tracker.firing()).isZero();
  }

  @Test
  void should_tell_at_the_first_poll_when_waiting_mends_nothing() {
    assertThat(see(lost())).containsExactly("new slot_lost critical");
  }

  @Test
  void should_allow_a_minute_for_the_restart_of_a_relay() {
    for (int seconds = 0; seconds < 60; seconds += 15) {
      assertThat(see(warning("no_relay"))).isEmpty();
    }
    assertThat(see(warning("no_relay"))).containsExactly("new no_relay warning");
  }

  @Test
  void should_wait_when_a_critical_finding_may_pass() {
    assertThat(see(finding("no_consumer", Severity.CRITICAL))).isEmpty();
  }

  @Test
  void should_resolve_at_the_third_poll_without_fault() {
    see(lost());
    assertThat(see()).isEmpty();
    assertThat(see()).isEmpty();
    assertThat(see()).containsExactly("resolved slot_lost critical");
    assertThat(tracker.firing()).isZero();
    assertThat(see()).isEmpty();
  }

  @Test
  void should_not_resolve_when_it_comes_back_in_between() {
    see(lost());
    see();
    see();
    assertThat(see(lost())).isEmpty();
    see();
    assertThat(see()).isEmpty();
  }

  @Test
  void should_tell_at_once_when_it_becomes_worse() {
    see(warning("no_consumer"));
    see(warning("no_consumer"));

    assertThat(see(finding("no_consumer", Severity.CRITICAL)))
        .containsExactly("escalated no_consumer critical");
  }

  @Test
  void should_tell_at_once_when_a_critical_slot_is_lost() {
    see(finding("no_consumer", Severity.CRITICAL));
    see(finding("no_consumer", Severity.CRITICAL));

    assertThat(see(lost())).containsExactly("escalated slot_lost critical");
  }

  @Test
  void should_tell_each_verdict_once_when_two_take_turns() {
    List<String> told = new ArrayList<>();
    for (int round = 0; round < 20; round++) {
      String kind = round % 4 < 2 ? "lagging" : "transaction_pinned";
      told.addAll(see(warning(kind)));
    }

    assertThat(told).containsExactly("new lagging warning", "changed transaction_pinned warning");
  }

  @Test
  void should_be_one_alert_when_the_verdict_is_another_at_each_poll() {
    List<String> told = new ArrayList<>();
    for (int round = 0; round < 20; round++) {
      told.addAll(see(warning(round % 2 == 0 ? "lagging" : "transaction_pinned")));
    }
    assertThat(told).containsExactly("new transaction_pinned warning");
  }

  @Test
  void should_repeat_after_the_interval_and_not_before() {
    see(lost());
    now = now.plus(REPEAT).minusSeconds(16);
    assertThat(see(lost())).isEmpty();
    now = now.plusSeconds(1);
    assertThat(see(lost())).containsExactly("repeated slot_lost critical");
    assertThat(see(lost())).isEmpty();
  }

  @Test
  void should_tell_of_a_lost_slot_for_days_and_anew_after_a_restart() {
    assertThat(see(lost())).containsExactly("new slot_lost critical");
    for (int repetition = 0; repetition < 18; repetition++) {
      assertThat(see(lost())).isEmpty();
      now = now.plus(REPEAT);
      assertThat(see(lost())).containsExactly("repeated slot_lost critical");
    }

    AlertTracker restarted = new AlertTracker(Severity.WARNING, REPEAT);
    assertThat(told(restarted.see(pollResult(lost())))).containsExactly("new slot_lost critical");
  }

  @Test
  void should_neither_resolve_nor_forget_a_slot_when_its_server_cannot_be_polled() {
    see(lost());
    for (int poll = 0; poll < 10; poll++) {
      assertThat(told(tracker.see(new PollResult(step(), "main", false, List.of())))).isEmpty();
    }
    now = now.plus(REPEAT);
    assertThat(told(tracker.see(new PollResult(step(), "main", false, List.of()))))
        .containsExactly("repeated slot_lost critical");
  }

  @Test
  void should_not_count_polls_of_another_server() {
    see(warning("lagging"));
    for (int poll = 0; poll < 5; poll++) {
      tracker.see(new PollResult(step(), "other", true, List.of()));
    }
    assertThat(see(warning("lagging"))).containsExactly("new lagging warning");
  }

  @Test
  void should_tell_of_the_server_beside_its_slots() {
    see(lost());
    Finding unreachable = Polls.finding(SERVER, "server_unreachable", Severity.CRITICAL, "");

    assertThat(told(tracker.see(new PollResult(step(), "main", false, List.of(unreachable)))))
        .containsExactly("new server_unreachable critical");
    assertThat(tracker.firing()).isEqualTo(2);
  }

  @Test
  void should_alert_at_the_first_poll_when_events_are_late() {
    assertThat(see(late())).containsExactly("new oldest_unpublished_too_old warning");
  }

  @Test
  void should_not_resolve_while_the_outbox_is_unreadable() {
    Finding unreadable = Polls.finding(OUTBOX, "status_unknown", Severity.WARNING, "");
    see(late());
    List<String> told = new ArrayList<>();
    for (int poll = 0; poll < 10; poll++) {
      told.addAll(see(unreadable));
    }
    assertThat(told).containsExactly("new status_unknown warning");
  }

  @Test
  void should_alert_on_a_new_failure_beside_a_past_gap() {
    Finding gap = finding("gap", Severity.CRITICAL);
    assertThat(see(gap)).containsExactly("new gap critical");

    see(gap, warning("no_consumer"));
    assertThat(see(gap, warning("no_consumer"))).containsExactly("new no_consumer warning");
  }

  private static Finding late() {
    return Polls.finding(OUTBOX, "oldest_unpublished_too_old", Severity.WARNING, "");
  }

  @Test
  void should_pass_over_what_is_less_than_the_minimum() {
    AlertTracker critical = new AlertTracker(Severity.CRITICAL, REPEAT);
    for (int poll = 0; poll < 5; poll++) {
      assertThat(critical.see(pollResult(warning("lagging")))).isEmpty();
    }
    assertThat(critical.see(pollResult(lost()))).hasSize(1);
  }

  private List<String> see(Finding... findings) {
    return told(tracker.see(pollResult(findings)));
  }

  private PollResult pollResult(Finding... findings) {
    return new PollResult(step(), "main", true, List.of(findings));
  }

  private Instant step() {
    now = now.plusSeconds(15);
    return now;
  }

  private static List<String> told(List<AlertMessage> messages) {
    return messages.stream()
        .map(message ->
            "%s %s %s"
                .formatted(
                    Words.label(message.reason()),
                    message.finding().kind().label(),
                    message.finding().severity().name().toLowerCase(Locale.ROOT)))
        .toList();
  }

  private static Finding warning(String kind) {
    return finding(kind, Severity.WARNING);
  }

  private static Finding lost() {
    return finding("slot_lost", Severity.CRITICAL);
  }

  private static Finding finding(String kind, Severity severity) {
    return Polls.finding(SLOT, kind, severity, "");
  }
}
