package org.outboxconnect.diagnosis.internal.rules;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.internal.sample.Reading;

class ServerRulesTest {

  @Test
  void should_page_for_the_members_and_not_the_network_when_the_majority_is_lost() {
    Diagnosis found =
        ServerRules.unreachable(
            "1 min", Reading.unknown(Reading.Reason.NOT_REPLICATING, "detail"), false);

    assertThat(found.severity()).isEqualTo(Severity.CRITICAL);
    assertThat(found.cause()).contains("The server answers", "lost its majority");
    assertThat(found.actions()).singleElement().asString().contains("rs.status()");
  }
}
