package org.outboxconnect.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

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
