package org.outboxconnect.connect.internal.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.delivery.policy.History;
import org.outboxconnect.relay.internal.engine.Ticker;

class StandingRestartTest implements Ticker {

  private static final RestartRequest OF_EARLIER_RELEASE = HistoryText.write(History.NONE, 1);
  private static final RestartRequest REQUEST = OF_EARLIER_RELEASE.standing();

  private final List<Long> restartSeconds = new ArrayList<>();
  private final Set<Integer> present = new HashSet<>();
  private long seconds;
  private boolean isDatabaseDown;
  private final StandingRestart restart =
      new StandingRestart(
          "outbox",
          this,
          () -> restartSeconds.add(seconds),
          tasks -> isDatabaseDown ? Optional.empty() : Optional.of(!present.containsAll(tasks)));

  @Test
  void should_repeat_with_a_backoff_until_every_task_has_answered_the_same_restart() {
    Map<String, String> before = settings();
    assertThat(restart.take(REQUEST)).isFalse();
    assertThat(settings()).isNotEqualTo(before).containsEntry(RestartRequest.KEY, REQUEST.text());
    answer(settings(), 0);
    pass(1_000);
    assertThat(restartSeconds).startsWith(0L, 10L, 20L).hasSizeBetween(30, 40);

    answer(settings(), 1);
    assertThat(restart.take(REQUEST)).isFalse();
    answer(settings(), 0);
    restartSeconds.clear();
    pass(1_000);

    assertThat(restart.take(REQUEST)).isTrue();
    assertThat(restartSeconds).isEmpty();
  }

  @Test
  void should_not_restart_a_task_that_works_without_answering() {
    restart.take(REQUEST);
    answer(settings(), 0);
    present.add(1);
    pass(200);
    present.clear();
    pass(200);

    assertThat(restart.take(REQUEST)).isTrue();
    assertThat(restartSeconds).containsExactly(0L);
  }

  @Test
  void should_not_take_the_session_of_a_dead_worker_or_a_silent_database_for_an_answer() {
    restart.take(REQUEST);
    isDatabaseDown = true;
    pass(300);
    isDatabaseDown = false;
    present.add(0);
    pass(60);
    assertThat(restartSeconds).hasSize(1);

    present.clear();
    pass(60);

    assertThat(restartSeconds).hasSizeGreaterThan(1);
  }

  @Test
  void should_wait_for_a_task_that_starts_slowly() {
    restart.take(REQUEST);
    Map<String, String> first = settings();
    pass(25);
    answer(first, 0);
    pass(45);

    assertThat(restartSeconds).containsExactly(0L, 10L, 20L);
  }

  @Test
  void should_restart_once_for_a_task_of_an_earlier_release() {
    assertThat(restart.take(OF_EARLIER_RELEASE)).isTrue();
    assertThat(restart.take(OF_EARLIER_RELEASE)).isTrue();
    pass(100);

    assertThat(restartSeconds).containsExactly(0L);
  }

  @Test
  void should_not_return_to_a_request_that_another_has_replaced() {
    RestartRequest later = HistoryText.write(History.NONE, 2).standing();
    restart.take(REQUEST);
    restart.take(later);

    assertThat(restart.take(REQUEST)).isTrue();
    assertThat(settings()).containsEntry(RestartRequest.KEY, later.text());
  }

  private Map<String, String> settings() {
    return restart.settingsOfTasks(2);
  }

  private void answer(Map<String, String> settings, int task) {
    String text = RestartAnswer.of(settings, task).orElseThrow().text();
    restart.take(RestartAnswer.parse(text).orElseThrow());
  }

  private void pass(int duration) {
    for (int second = 0; second < duration; second++) {
      seconds++;
      restart.repeatIfDue();
    }
  }

  @Override
  public long nanos() {
    return TimeUnit.SECONDS.toNanos(seconds);
  }

  @Override
  public long epochMillis() {
    return 1_000 + TimeUnit.SECONDS.toMillis(seconds);
  }
}
