package org.outboxconnect.it.inbox;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.consumer.TransactionPer;

class PlanTest {

  private static final List<Plan> PLANS =
      LongStream.rangeClosed(1, 500).mapToObj(Plan::of).toList();

  @Test
  void should_be_the_same_plan_when_the_seed_is_the_same() {
    assertThat(new Planner(7).make()).isEqualTo(new Planner(7).make()).isNotEqualTo(Plan.of(8));
    assertThat(Plan.of(7)).asString().contains("-Dinbox.seed=7");
  }

  @Test
  void should_hold_repeats_poison_two_gates_and_two_partitions_whatever_the_seed() {
    assertThat(PLANS)
        .allMatch(plan -> plan.repeats() > 0)
        .allMatch(plan -> plan.events().stream().map(Event::partition).distinct().count() > 1)
        .allMatch(plan -> !plan.poison().isEmpty())
        .allMatch(plan -> plan.setAside().containsAll(plan.poison()))
        .allMatch(plan -> plan.events().stream().filter(e -> e.gate() != null).count() == 2);
  }

  @Test
  void should_keep_the_order_of_each_key_in_the_first_records() {
    assertThat(PLANS)
        .allSatisfy(plan ->
            assertThat(byKey(plan.records().stream().map(Plan.Sent::event)))
                .isEqualTo(byKey(plan.events().stream())));
  }

  private static Map<String, List<UUID>> byKey(Stream<Event> events) {
    return events
        .filter(event -> event != null && event.key() != null)
        .distinct()
        .collect(groupingBy(Event::key, mapping(Event::id, toList())));
  }

  @Test
  void should_hold_every_kind_of_trouble_in_some_plan() {
    assertThat(PLANS).extracting(plan -> plan.setup().policy()).contains(KeyPolicy.values());
    assertThat(PLANS)
        .extracting(plan -> plan.setup().transactionPer())
        .contains(TransactionPer.values());
    assertThat(PLANS)
        .extracting(plan -> plan.setup().groupProtocol())
        .contains("classic", "consumer");
    assertThat(PLANS.stream().flatMap(plan -> plan.events().stream()).map(Event::failure))
        .contains(Failure.values());
    assertThat(
            PLANS.stream()
                .flatMap(plan -> plan.events().stream())
                .map(Event::gate)
                .filter(Objects::nonNull))
        .contains(Gate.values());
    assertThat(PLANS).anyMatch(plan -> plan.unreadable() > 0).anyMatch(Plan::redrivenMidway);
    assertThat(PLANS).anyMatch(plan -> plan.setAside().size() > plan.poison().size());
  }
}
