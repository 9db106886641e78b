package org.outboxconnect.connect.internal.cdc.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Chains that would send an event with an explicit topic elsewhere, or change its bytes. */
class ChainTest {

  private static final Map<String, String> VALID =
      Map.of(
          "transforms", "guard,outbox,record",
          "transforms.guard.type", "org.outboxconnect.smt.OutboxGuard",
          "transforms.guard.explicit.topics", "orders",
          "transforms.outbox.type", "io.debezium.transforms.outbox.EventRouter",
          "transforms.record.type", "org.outboxconnect.smt.OutboxRecord",
          "key.converter", "org.outboxconnect.connect.OutboxConverter",
          "value.converter", "org.outboxconnect.connect.OutboxConverter");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          transforms                  | guard,outbox    | transforms      | no SMT sends events to their explicit topics
          transforms.record.predicate | some            | transforms      | no SMT sends events to their explicit topics
          transforms                  | outbox,record   | transforms      | a writer could choose any topic
          explicit.topics             | orders          | explicit.topics | the guard has this key
          key.converter               | StringConverter | key.converter   | needs binary keys and values
          value.converter             | StringConverter | value.converter | needs binary keys and values
          """)
  void should_report_a_problem_when_explicit_topics_cannot_work(
      String key, String value, String reportedKey, String reason) {
    Map<String, String> settings = new HashMap<>(VALID);
    assertThat(new Chain(settings).problems()).isEmpty();

    settings.put(key, value);

    assertThat(new Chain(settings).problems())
        .filteredOn(problem -> problem.key().equals(reportedKey))
        .singleElement()
        .satisfies(problem -> assertThat(problem.text()).contains(reason));
  }
}
