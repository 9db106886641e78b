package org.outboxconnect.client.consumer.internal.processing.parallel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Repeat one seed with {@code -Dsimulation.first=SEED -Dsimulation.seeds=1}. */
class KeySchedulerModelTest {

  private static final long FIRST = Long.getLong("simulation.first", 0);
  private static final int SEEDS = Integer.getInteger("simulation.seeds", 500);

  /** Each defect is caught long before. */
  private static final int MAX_SEEDS_PER_DEFECT = 5_000;

  @Test
  void should_apply_or_dead_letter_each_event_once_in_the_order_of_its_key() {
    for (long seed = FIRST; seed < FIRST + SEEDS; seed++) {
      assertThat(failureOf(seed, SchedulerDefect.NONE)).as("seed %d", seed).isNull();
    }
  }

  @ParameterizedTest
  @EnumSource
  void should_not_delay_healthy_keys_when(DelaySimulation.Disruption disruption) {
    for (long seed = FIRST; seed < FIRST + Math.max(1, SEEDS / 100); seed++) {
      assertThat(catchThrowable(new DelaySimulation(seed, disruption)::run))
          .as("seed %d", seed)
          .isNull();
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void should_catch(SchedulerDefect defect) {
    Throwable failure = null;
    for (long seed = 0; failure == null && seed < MAX_SEEDS_PER_DEFECT; seed++) {
      failure = failureOf(seed, defect);
    }

    assertThat(failure).isInstanceOf(AssertionError.class).hasMessageContaining(defect.symptom);
  }

  private static Throwable failureOf(long seed, SchedulerDefect defect) {
    return catchThrowable(new SchedulerSimulation(seed, defect)::run);
  }
}
