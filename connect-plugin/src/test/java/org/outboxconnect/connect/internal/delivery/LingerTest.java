package org.outboxconnect.connect.internal.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.process.Wait;

@Timeout(60)
class LingerTest {

  private Linger linger = new Linger(Duration.ofHours(1));

  @ParameterizedTest
  @ValueSource(ints = {0, Linger.RECORDS})
  void should_delay_the_producer_until_the_backlog_ends_or_fills_a_request(int next)
      throws Exception {
    linger.polled(Linger.RECORDS);
    Thread producer = report(1);
    Wait.require(
        "the producer to wait",
        Duration.ofSeconds(30),
        () -> producer.getState() == Thread.State.TIMED_WAITING);

    linger.polled(next);

    assertEnds(producer);
  }

  @Test
  void should_not_delay_a_burst_or_a_producer_that_is_behind() throws Exception {
    linger.polled(Linger.RECORDS - 1);
    assertEnds(report(Linger.RECORDS - 1));

    linger.polled(2 * Linger.RECORDS);
    assertEnds(report(Linger.RECORDS));
  }

  @Test
  void should_not_delay_the_tasks_own_thread() throws Exception {
    Thread task =
        new Thread(() -> {
          linger.polled(Linger.RECORDS);
          linger.reported();
        });
    task.start();
    assertEnds(task);
  }

  @Test
  void should_wait_only_once_if_no_poll_returns() throws Exception {
    linger = new Linger(Duration.ofMillis(100));
    linger.polled(Linger.RECORDS);

    assertEnds(report(Linger.RECORDS));
  }

  private Thread report(int records) {
    Thread producer =
        new Thread(() -> {
          for (int i = 0; i < records; i++) {
            linger.reported();
          }
        });
    producer.start();
    return producer;
  }

  private static void assertEnds(Thread thread) throws InterruptedException {
    thread.join(30_000);
    assertThat(thread.isAlive()).isFalse();
  }
}
