package org.outboxconnect.queue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * How one job ended.
 *
 * @param cases outcome, time, name and reason of each test case, separated by tabs
 */
record Result(String id, boolean hasPassed, Duration time, List<String> cases, Path log) {

  /** Name and reason of the cases with this outcome. */
  List<String> casesThat(String outcome) {
    return cases.stream()
        .filter(line -> line.startsWith(outcome + "\t"))
        .map(line -> line.split("\t", 3)[2].strip().replace("\t", ": "))
        .toList();
  }
}
