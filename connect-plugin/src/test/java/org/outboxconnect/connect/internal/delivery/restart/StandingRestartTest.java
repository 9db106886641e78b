package org.outboxconnect.connect.internal.delivery.restart;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.delivery.policy.History;
import org.outboxconnect.relay.internal.engine.Ticker;

class StandingRestartTest implements Ticker {

  private static final RestartRequest REQUEST = HistoryText.write(History.NONE, 1);

  private final List<Long> restartSeconds = new ArrayList<>();
  private long seconds;
  private final StandingRestart restart =
      new StandingRestart("outbox", this, () -> restartSeconds.add(seconds));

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
  void should_wait_for_a_task_that_starts_slowly() {
    restart.take(REQUEST);
    Map<String, String> first = settings();
    pass(25);
    answer(first, 0);
    pass(45);

    assertThat(restartSeconds).containsExactly(0L, 10L, 20L);
  }

  @Test
  void should_not_return_to_a_request_that_another_has_replaced() {
    RestartRequest later = HistoryText.write(History.NONE, 2);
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
