package org.outboxconnect.internal.standby;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StandbyCopyTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "level with the slot, true, 0, 10, 10, FOLLOWS",
    "no logical slot, true, 0, , 10, ABSENT",
    "no feedback, true, , , 10, ABSENT",
    "newer than the slot, true, 0, 9, 10, ABSENT",
    "former primary with its physical slots, true, 400, 500, 10, STALE",
    "replay hidden but xmin recent, false, 0, 11, 10, STALE",
    "held by another failover slot, true, 0, 500, 500, UNKNOWN",
    "replay delayed or hidden, false, 400, 500, 10, UNKNOWN"
  })
  void should_suspect_a_standby_only_when_nothing_else_explains_its_horizon(
      String state,
      boolean hasReplayed,
      Long xmin,
      Long catalogXmin,
      long oldest,
      StandbyCopy expected) {
    assertThat(StandbyCopy.of(hasReplayed, xmin, catalogXmin, 10, oldest))
        .as(state)
        .isEqualTo(expected);
  }
}
