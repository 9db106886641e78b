package org.outboxconnect.rules;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Keeps {@code .ci/run} within its time. The gate fails if it has a job that the file lacks. */
class GateTest {

  /** On two cores, the queue runs about 145 job seconds in a minute, and has 15 minutes. */
  private static final int MAX_JOB_SECONDS = 2_200;

  @Test
  void should_keep_the_jobs_of_the_gate_within_its_budget() {
    int seconds =
        Repository.read(Repository.ROOT.resolve(".ci/times.tsv"))
            .lines()
            .mapToInt(line -> Integer.parseInt(line.substring(0, line.indexOf('\t'))))
            .sum();

    assertThat(seconds)
        .as(
            "Job seconds in .ci/times.tsv. [Hint: tag a new long class \"extended\", or move as much"
                + " to that tier]")
        .isBetween(1, MAX_JOB_SECONDS);
  }
}
