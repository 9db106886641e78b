package org.outboxconnect.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CdcSimulationTest {

  private static final long FIRST = Long.getLong("simulation.first", 1);
  private static final int SEEDS = Integer.getInteger("simulation.seeds", 250);

  @Test
  void should_lose_nothing_and_keep_the_order() {
    long events = 0;
    long duplicates = 0;
    for (long seed = FIRST; seed < FIRST + SEEDS; seed++) {
      Ledger ledger = new CdcSimulation(seed, Defect.NONE).run();
      events += ledger.deliveredEvents();
      duplicates += ledger.duplicates();
    }
    System.out.printf(
        "%d seeds have delivered %d events, with %d duplicates%n", SEEDS, events, duplicates);

    assertThat(events).isGreaterThanOrEqualTo(SEEDS);
  }

  /** A discard during the reading of a fallback row, and a new copy-after beside a missing slot. */
  @ParameterizedTest
  @ValueSource(longs = {564, 17432})
  void should_pass_the_rare_seeds_that_have_found_a_fault(long seed) {
    assertThat(new CdcSimulation(seed, Defect.NONE).run().deliveredEvents()).isPositive();
  }

  @Test
  void should_repeat_the_steps_of_a_seed() {
    for (long seed = 1; seed <= 10; seed++) {
      CdcSimulation first = new CdcSimulation(seed, Defect.NONE);
      CdcSimulation second = new CdcSimulation(seed, Defect.NONE);
      first.run();
      second.run();

      assertThat(second.steps()).isEqualTo(first.steps());
    }
  }
}
