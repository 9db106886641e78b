package org.outboxconnect.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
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
  void should_lose_nothing_and_keep_the_order_with_a_standby() {
    Set<String> steps = new HashSet<>();
    for (long seed = FIRST; seed < FIRST + Math.ceilDiv(SEEDS, 5); seed++) {
      CdcSimulation simulation = new CdcSimulation(seed, Defect.NONE, true);
      simulation.run();
      steps.addAll(simulation.steps());
    }
    if (SEEDS >= 250) {
      assertThat(steps)
          .contains("freeze task 0 between two calls", "freeze task 1 between two calls");
    }
  }

  @Test
  void should_kill_the_task_after_each_step_of_a_drain() {
    List<String> stepsOfDrain =
        List.of(
            "switch to the table",
            "check the proof",
            "the relay advances the slot past a backlog",
            "switch to the slot");
    Set<String> interrupted = new HashSet<>();
    for (int seed = 2;
        seed < 2_000 && !interrupted.containsAll(stepsOfDrain);
        seed += CdcSimulation.DRAIN_SEEDS) {
      CdcSimulation simulation = new CdcSimulation(seed, Defect.NONE);
      simulation.run();
      String latest = "";
      for (String step : simulation.steps()) {
        latest = stepsOfDrain.stream().filter(step::startsWith).findFirst().orElse(latest);
        if (step.equals("kill the task")) {
          interrupted.add(latest);
          latest = "";
        }
      }
    }

    assertThat(interrupted).containsAll(stepsOfDrain);
  }

  @Test
  void should_return_to_a_stream_near_its_limit_at_most_once_a_minute() {
    List<Integer> intervals = new ArrayList<>();
    for (long seed = 1; seed <= 4; seed++) {
      List<Integer> returns = new CdcSimulation(seed, Defect.NONE).runBesideSlowStream();
      for (int i = 1; i < returns.size(); i++) {
        intervals.add(returns.get(i) - returns.get(i - 1));
      }
    }

    // A return is noticed only at the end of its round.
    assertThat(intervals).isNotEmpty().allMatch(seconds -> seconds >= 58);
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
