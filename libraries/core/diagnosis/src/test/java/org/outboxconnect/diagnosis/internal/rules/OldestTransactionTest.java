package org.outboxconnect.diagnosis.internal.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.internal.sample.OpenTransactions.Oldest;

class OldestTransactionTest {

  private static final Duration HOUR = Duration.ofHours(1);

  @Test
  void should_leave_the_database_out_when_a_process_has_none() {
    assertThat(OldestTransaction.named(new Oldest(HOUR, "app", "99 batch")))
        .isEqualTo("[99 batch] in database [app]");
    assertThat(OldestTransaction.named(new Oldest(HOUR, null, "99 worker")))
        .isEqualTo("[99 worker]");
  }
}
