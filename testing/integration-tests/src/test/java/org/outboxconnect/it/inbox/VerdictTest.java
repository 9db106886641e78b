package org.outboxconnect.it.inbox;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.it.inbox.Journal.Effect;

/** Each way to break the promise is planted and must be found. */
class VerdictTest {

  private static final Plan WAITING = planWith(KeyPolicy.WAIT);
  private static final Plan PASSING = planWith(KeyPolicy.PASS);

  /** The first one in which a policy makes a difference, and nothing is redriven midway. */
  private static Plan planWith(KeyPolicy policy) {
    return LongStream.range(1, 1000)
        .mapToObj(Plan::of)
        .filter(plan -> plan.setup().policy() == policy && !plan.redrivenMidway())
        .filter(plan -> plan.events().stream().anyMatch(e -> e.isPoison() && e.key() != null))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void should_find_nothing_when_each_effect_is_there_once_and_in_order() {
    assertThat(new Verdict(WAITING, ideal(WAITING)).fault()).isEmpty();
    assertThat(new Verdict(PASSING, ideal(PASSING)).fault()).isEmpty();
    assertThat(new Verdict(PASSING, ideal(PASSING)).hasDoubleEffect()).isFalse();
  }

  @Test
  void should_find_an_effect_that_is_missing_double_or_nobodys() {
    List<Effect> missing = ideal(WAITING);
    missing.remove(3);
    List<Effect> twice = ideal(WAITING);
    twice.add(twice.get(3));
    List<Effect> ghost = ideal(WAITING);
    ghost.add(new Effect(UUID.randomUUID(), false));

    assertThat(new Verdict(WAITING, missing).fault()).get().asString().contains("NOT_APPLIED");
    assertThat(new Verdict(WAITING, twice).fault()).get().asString().contains("APPLIED_TWICE");
    assertThat(new Verdict(WAITING, twice).hasDoubleEffect()).isTrue();
    assertThat(new Verdict(WAITING, ghost).fault()).get().asString().contains("APPLIED_GHOST");
  }

  @Test
  void should_find_two_effects_of_a_key_that_changed_places() {
    for (Plan plan : List.of(WAITING, PASSING)) {
      assertThat(new Verdict(plan, withTwoSwapped(plan)).fault())
          .get()
          .asString()
          .contains("REORDERED");
    }
  }

  @Test
  void should_find_what_was_applied_at_once_though_it_had_to_be_set_aside() {
    List<Effect> effects = ideal(WAITING);
    effects.replaceAll(effect -> new Effect(effect.id(), false));

    assertThat(new Verdict(WAITING, effects).fault()).get().asString().contains("SET ASIDE");
  }

  @Test
  void should_find_what_was_redriven_though_nothing_was_wrong_with_it() {
    List<Effect> effects = ideal(PASSING);
    effects.set(0, new Effect(effects.get(0).id(), true));

    assertThat(new Verdict(PASSING, effects).fault()).get().asString().contains("SET ASIDE");
  }

  /** What a consumer does that works, if all partitions were one. */
  private static List<Effect> ideal(Plan plan) {
    List<Effect> effects = new ArrayList<>();
    for (boolean byRedrive : new boolean[] {false, true}) {
      plan.events().stream()
          .filter(event -> plan.setAside().contains(event.id()) == byRedrive)
          .forEach(event -> effects.add(new Effect(event.id(), byRedrive)));
    }
    return effects;
  }

  private static List<Effect> withTwoSwapped(Plan plan) {
    List<Effect> effects = ideal(plan);
    List<UUID> applied =
        plan.events().stream()
            .filter(event -> event.key() != null && !plan.setAside().contains(event.id()))
            .map(Event::id)
            .toList();
    for (int i = 0; i < effects.size(); i++) {
      for (int j = i + 1; j < effects.size(); j++) {
        if (applied.contains(effects.get(i).id())
            && applied.contains(effects.get(j).id())
            && key(plan, effects.get(i)).equals(key(plan, effects.get(j)))) {
          Effect first = effects.get(i);
          effects.set(i, effects.get(j));
          effects.set(j, first);
          return effects;
        }
      }
    }
    throw new AssertionError("no key with two events");
  }

  private static String key(Plan plan, Effect effect) {
    return plan.events().stream()
        .filter(event -> event.id().equals(effect.id()))
        .findFirst()
        .orElseThrow()
        .key();
  }
}
