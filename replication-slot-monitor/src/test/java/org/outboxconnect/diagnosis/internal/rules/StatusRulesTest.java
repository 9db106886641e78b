package org.outboxconnect.diagnosis.internal.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.diagnosis.internal.checkup.StoreStatus;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;

class StatusRulesTest {

  @ParameterizedTest(name = "relay {0}, {1} s behind, problem {2}, limit {3} s")
  @CsvSource({
    "cdc,      60,             ,    , false",
    "cdc,      61,             ,    , true",
    "unknown, 180,             ,    , false",
    "unknown, 181,             ,    , true",
    "unknown,  11,             ,  10, true",
    "cdc,     600,             , 600, false",
    "cdc,     600, slot_missing,    , false"
  })
  void should_report_a_delay_beyond_the_limit_unless_a_problem_explains_it(
      String relay, int seconds, String problemCode, Integer limit, boolean isLate) {
    Duration delay = Duration.ofSeconds(seconds);
    OutboxAdmin.Status status =
        new OutboxAdmin.Status(
            0,
            delay,
            delay,
            0,
            null,
            0,
            "",
            null,
            List.of(),
            new OutboxAdmin.Relay(relay, true, true, 0, problemCode, List.of()));

    StatusRules rules = new StatusRules(StoreStatus.of("outbox", status));

    assertThat(rules.late(limit == null ? null : Duration.ofSeconds(limit)).isPresent())
        .isEqualTo(isLate);
  }
}
