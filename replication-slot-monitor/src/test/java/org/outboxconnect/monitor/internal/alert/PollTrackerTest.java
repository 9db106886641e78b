package org.outboxconnect.monitor.internal.alert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.monitor.internal.alert.Polls.slot;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.Verdict;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;

class PollTrackerTest {

  private final Polls main = new Polls("main", 1);
  private final Polls other = new Polls("other", 2);
  private final PollTracker tracker = new PollTracker();

  @Test
  void should_say_nothing_when_nothing_was_polled_yet() {
    assertThat(tracker.of(main.status())).isEmpty();
  }

  @Test
  void should_count_a_poll_once_when_polls_of_another_server_bring_further_statuses() {
    main.succeed(slot(Verdict.LAGGING, Severity.WARNING));
    assertThat(tracker.of(main.status())).hasSize(1);

    for (int poll = 0; poll < 3; poll++) {
      assertThat(tracker.of(other.succeed().status(main.server())))
          .extracting(PollResult::server)
          .containsExactly("other");
    }
  }

  @Test
  void should_pass_over_a_status_that_is_older_than_one_seen_before() {
    main.succeed();
    ServerStatus older = main.server();
    main.succeed();
    assertThat(tracker.of(main.status())).hasSize(1);

    assertThat(tracker.of(other.status(older))).isEmpty();
  }

  @Test
  void should_not_look_at_slots_when_the_poll_failed() {
    main.succeed(slot(Verdict.SLOT_LOST, Severity.CRITICAL));
    tracker.of(main.status());

    assertThat(tracker.of(main.fail().status()))
        .containsExactly(new PollResult(main.now(), "main", false, List.of()));
  }

  @Test
  void should_find_the_server_unreachable_when_it_is_stale() {
    main.succeed();
    for (int poll = 1; poll <= ServerStatus.STALE_INTERVALS; poll++) {
      assertThat(tracker.of(main.fail().status())).flatExtracting(PollResult::findings).isEmpty();
    }

    assertThat(tracker.of(main.fail().status()))
        .flatExtracting(PollResult::findings)
        .singleElement()
        .satisfies(found -> {
          assertThat(found).returns("server_unreachable", Finding::name);
          assertThat(found.cause()).contains("60 s", "08001 refused");
        });
    assertThat(tracker.of(main.succeed().status())).flatExtracting(PollResult::findings).isEmpty();
  }

  @Test
  void should_find_the_server_unreachable_when_it_never_answered() {
    for (int poll = 1; poll < ServerStatus.STALE_INTERVALS; poll++) {
      assertThat(tracker.of(main.fail().status())).flatExtracting(PollResult::findings).isEmpty();
    }

    assertThat(tracker.of(main.fail().status()))
        .flatExtracting(PollResult::findings)
        .extracting(Finding::cause)
        .singleElement()
        .asString()
        .contains("yet", "08001 refused");
  }
}
