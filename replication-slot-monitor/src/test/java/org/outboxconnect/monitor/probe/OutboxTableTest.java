package org.outboxconnect.monitor.probe;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.outboxconnect.monitor.OtherDigits;
import org.outboxconnect.monitor.watch.OutboxMode;
import org.outboxconnect.monitor.watch.OutboxWatch;

class OutboxTableTest {

  @Test
  void should_ask_in_sql_when_the_machine_has_other_digits() {
    OutboxWatch outbox = new OutboxWatch("public", "outbox", OutboxMode.POLLING, null, null);
    OtherDigits.during(
        () -> assertThat(new OutboxTable(outbox).waitingQuery("ASC")).contains("SELECT 10001)"));
  }
}
