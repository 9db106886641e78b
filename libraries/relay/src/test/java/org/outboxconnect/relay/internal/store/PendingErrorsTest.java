package org.outboxconnect.relay.internal.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.outboxconnect.relay.internal.store.PendingErrors.Counts;

class PendingErrorsTest {

  private static final String DENIED = "Cannot send to topic [orders]: TopicAuthorizationException";
  private static final String PARKED = "Parked event [1] for topic [payments]: rule [record-size]";

  private Duration now = Duration.ZERO;
  private final PendingErrors errors = new PendingErrors(() -> now.toNanos());

  @Test
  void should_let_a_parked_event_replace_only_an_error_that_has_ended() {
    assertThat(report(0, PARKED)).containsExactly(new Counts(1, PARKED, 0));
    assertThat(report(1, DENIED, PARKED)).containsExactly(new Counts(2, DENIED, 0));
    assertThat(report(120, PARKED)).containsExactly(new Counts(1, DENIED, 0));
    assertThat(report(121, PARKED)).containsExactly(new Counts(1, PARKED, 0));
  }

  @Test
  void should_not_repeat_an_error_of_one_event() {
    String refused = "Kafka rejected event [2] for topic [orders]: RecordTooLargeException";
    assertThat(report(0, refused, "Test event [3] was skipped", PARKED))
        .containsExactly(new Counts(3, PARKED, 0));
  }

  private List<Counts> report(int second, String... causes) {
    now = Duration.ofSeconds(second);
    List.of(causes).forEach(errors::error);
    List<Counts> written = new ArrayList<>();
    errors.write(byTable -> written.addAll(byTable.values()));
    return written;
  }
}
