package org.outboxconnect.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CdcSimulationTest {

  private static final long FIRST = Long.getLong("simulation.first", 1);

  int seeds() {
    return Integer.getInteger("simulation.seeds", 50);
  }

  @Test
  void should_lose_nothing_and_keep_the_order() {
    long events = 0;
    long duplicates = 0;
    long streamed = 0;
    Set<String> steps = new HashSet<>();
    for (long seed = FIRST; seed < FIRST + seeds(); seed++) {
      CdcSimulation simulation = new CdcSimulation(seed, Defect.NONE);
      Ledger ledger = simulation.run();
      events += ledger.deliveredEvents();
      duplicates += ledger.duplicates();
      streamed += ledger.streamedEvents();
      simulation.steps().stream().filter(step -> step.startsWith("resuming")).forEach(steps::add);
    }
    System.out.printf(
        "%d seeds have delivered %d events, %d from the stream, with %d duplicates%n",
        seeds(), events, streamed, duplicates);
    assertThat(events).isGreaterThanOrEqualTo(seeds());
    if (seeds() >= 50) {
      assertThat(streamed).isBetween(events / 4, events * 3 / 4);
    }
    if (seeds() >= 250) {
      assertThat(steps)
          .contains(
              "resuming settles a row of a split batch with a slot",
              "resuming settles a row of a whole batch without a slot",
              "resuming settles a held row of a whole batch with a slot",
              "resuming settles a held row of a split batch with a slot");
    }
  }

  @Test
  void should_lose_nothing_and_keep_the_order_with_a_standby() {
    Set<String> steps = new HashSet<>();
    for (long seed = FIRST; seed < FIRST + Math.ceilDiv(seeds(), 5); seed++) {
      CdcSimulation simulation = new CdcSimulation(seed, Defect.NONE, true);
      simulation.run();
      steps.addAll(simulation.steps());
    }
    if (seeds() >= 250) {
      assertThat(steps)
          .contains("freeze task 0 between two calls", "freeze task 1 between two calls");
    }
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
