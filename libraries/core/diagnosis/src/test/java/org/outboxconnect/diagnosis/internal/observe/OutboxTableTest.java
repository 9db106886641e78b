package org.outboxconnect.diagnosis.internal.observe;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.OtherDigits;
import org.outboxconnect.diagnosis.internal.watch.OutboxMode;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;

class OutboxTableTest {

  @Test
  void should_ask_in_sql_when_the_machine_has_other_digits() {
    OutboxWatch outbox = new OutboxWatch("public", "outbox", OutboxMode.POLLING, null, null);
    OtherDigits.during(
        () -> assertThat(new OutboxTable(outbox).waitingQuery("ASC")).contains("SELECT 10001)"));
  }
}
