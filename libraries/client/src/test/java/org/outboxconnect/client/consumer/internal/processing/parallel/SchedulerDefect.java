package org.outboxconnect.client.consumer.internal.processing.parallel;

/** Mistakes that the simulation has to catch. Each removes one safeguard around the scheduler. */
enum SchedulerDefect {
  NONE(""),
  RUNS_THE_RECORDS_OF_A_KEY_TOGETHER("Out of order"),
  COMMITS_WHAT_IT_HAS_ONLY_READ("unfinished"),
  OMITS_THE_CHECK_OF_THE_PREDECESSORS("Out of order"),
  OMITS_THE_CHECK_OF_THE_CHECKPOINT("Out of order"),
  PASSES_ROWS_WITHOUT_CHECKING_THEM("unfinished"),
  TRUSTS_A_DUPLICATE_AS_THE_ONLY_PREDECESSOR("Out of order"),
  LETS_A_KEY_PASS_ITS_DEAD_LETTER("Out of order"),
  MISSES_A_DEAD_LETTER_DURING_THE_LOOKUP("Out of order"),
  OVERLOOKS_A_FIRST_CRASH("has not finished"),
  OVERLOOKS_A_SECOND_CRASH("has not finished"),
  KEEPS_THE_ATTEMPT_OF_AN_OVERDUE_SUSPECT("innocent");

  final String symptom;

  SchedulerDefect(String symptom) {
    this.symptom = symptom;
  }
}
