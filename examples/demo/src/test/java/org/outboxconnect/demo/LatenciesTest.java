package org.outboxconnect.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class LatenciesTest {

  private static final long MILLI = Duration.ofMillis(1).toNanos();

  private final Latencies latencies = new Latencies();

  @Test
  void should_count_from_commit_to_poll_in_whichever_order_the_two_are_told() {
    latencies.open();
    latencies.committed(event(1), 0);
    latencies.polled(event(1), 5 * MILLI);
    latencies.polled(event(2), 9 * MILLI);
    latencies.committed(event(2), 0);

    assertThat(latencies.histogram().getTotalCount()).isEqualTo(2);
    assertThat(latencies.histogram().getMaxValue()).isBetween(8_990L, 9_010L);
  }

  @Test
  void should_count_zero_when_the_event_was_read_before_its_commit_returned() {
    latencies.open();
    latencies.polled(event(1), MILLI);
    latencies.committed(event(1), 2 * MILLI);

    assertThat(latencies.histogram().getMaxValue()).isZero();
  }

  @Test
  void should_leave_out_the_warm_up() {
    latencies.committed(event(1), 0);
    latencies.open();
    latencies.polled(event(1), MILLI);

    assertThat(latencies.histogram().getTotalCount()).isZero();
    assertThat(latencies.summary()).contains("not measured");
  }

  @Test
  void should_report_the_rate_that_was_reached() {
    latencies.open();
    for (int number = 0; number < 5; number++) {
      latencies.committed(event(number), number * 4L * MILLI);
      latencies.polled(event(number), (number * 4L + 2) * MILLI);
    }

    assertThat(latencies.summary())
        .contains("median 2.0 ms", "5 events at 250 events/s", "includes waiting for the consumer");
  }

  private static UUID event(int number) {
    return new UUID(0, number);
  }
}
