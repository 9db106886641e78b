package org.outboxconnect.monitor.internal.page.view;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.internal.rules.Judgement.Evidence;

class FormatTest {

  @Test
  void should_give_evidence_the_unit_of_its_name() {
    assertThat(Format.evidence(new Evidence("confirmed_lag_bytes", 2048)))
        .isEqualTo("confirmed lag 2.0 KiB");
    assertThat(Format.evidence(new Evidence("inactive_seconds", 2820)))
        .isEqualTo("inactive 47 min");
    assertThat(Format.evidence(new Evidence("horizon_age_transactions", 50_000_000)))
        .isEqualTo("horizon age transactions 50,000,000");
  }
}
