package org.outboxconnect.diagnosis.internal.observe;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SlotsProbeTest {

  @Test
  void should_not_trust_the_conflict_column_of_16_which_is_set_by_any_invalidation() {
    assertThat(SlotsProbe.query(160014)).contains("NULL::bool AS conflicting");
    assertThat(SlotsProbe.query(170010)).contains("sl.conflicting AS conflicting");
  }
}
