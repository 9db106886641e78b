package org.outboxconnect.monitor.internal.canary;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class PendingTest {

  private static final Instant BEGIN = Instant.parse("2026-11-30T00:00:00Z");

  private final Pending<String> expected = new Pending<>(1, 20);

  @Test
  void should_count_from_the_oldest_that_has_not_arrived_however_many_follow() {
    for (int second = 0; second < 500; second++) {
      expected.add(Token.next(), BEGIN.plusSeconds(second));
    }
    String last = Token.next();
    expected.add(last, BEGIN.plusSeconds(500));

    assertThat(expected.waiting(BEGIN.plusSeconds(500))).isEqualTo(Duration.ofSeconds(500));
    expected.end(last::equals, BEGIN.plusSeconds(501));
    assertThat(expected.waiting(BEGIN.plusSeconds(600))).isZero();
  }

  @Test
  void should_go_on_waiting_for_what_was_written_after_one_that_has_arrived() {
    String first = Token.next();
    expected.add(first, BEGIN);
    expected.add(Token.next(), BEGIN.plusSeconds(60));
    expected.end(first::equals, BEGIN.plusSeconds(61));

    assertThat(expected.waiting(BEGIN.plusSeconds(100))).isEqualTo(Duration.ofSeconds(40));
    assertThat(expected.latency()).isEqualTo(Duration.ofSeconds(61));
  }

  @Test
  void should_wait_for_nothing_that_may_have_come_unseen() {
    expected.add(Token.next(), BEGIN);
    expected.drop(text -> true);

    assertThat(expected.waiting(BEGIN.plusSeconds(100))).isZero();
  }
}
