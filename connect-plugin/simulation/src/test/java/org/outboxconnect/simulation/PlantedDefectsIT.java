package org.outboxconnect.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Shows that the simulation would notice a mistake. It needs no server, but many seeds. */
@Tag("extended")
class PlantedDefectsIT {

  /** Each defect is caught long before. */
  private static final int MAX_SEEDS_PER_DEFECT = 5_000;

  /**
   * Where the search for a rare defect begins, to save minutes. If a change of the simulation moves
   * the defect to another seed, the search continues from there.
   */
  private static final Map<Defect, Long> FIRST_SEEDS =
      Map.of(
          Defect.IGNORES_A_RESTARTED_SEQUENCE, 45L,
          Defect.RELEASES_BEFORE_IT_HAS_CAUGHT_UP, 159L,
          Defect.HOLDS_AN_EVENT_FOR_THE_TOPIC_OF_A_LATER_ONE, 404L,
          Defect.RECORDS_HELD_ROWS_LIKE_OTHERS, 50L,
          Defect.RESUMES_AFTER_A_WHOLE_BATCH, 66L);

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void should_catch(Defect defect) {
    Throwable failure = null;
    long seed = FIRST_SEEDS.getOrDefault(defect, 1L) - 1;
    for (int tried = 0; tried < MAX_SEEDS_PER_DEFECT && !shows(failure, defect); tried++) {
      seed++;
      failure = catchThrowable(new CdcSimulation(seed, defect)::run);
    }

    assertThat(failure)
        .hasMessageStartingWith("Seed " + seed)
        .hasMessageContaining("start the task");
    assertThat(failure.getCause())
        .as("a guarantee, not an exception")
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining(defect.symptom);
    new CdcSimulation(seed, Defect.NONE).run();
  }

  private static boolean shows(Throwable failure, Defect defect) {
    return failure != null && failure.getCause().toString().contains(defect.symptom);
  }
}
