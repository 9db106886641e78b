package org.outboxconnect.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchRule;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.rules.planted.internal.KnowsTheWorker;
import org.outboxconnect.rules.planted.internal.UsesAppInfoParser;
import org.outboxconnect.rules.planted.internal.UsesDebezium;
import org.outboxconnect.rules.planted.internal.UsesInternals;
import org.outboxconnect.rules.planted.internal.UsesRuntime;
import org.outboxconnect.rules.planted.unmarked.Unmarked;
import org.outboxconnect.smt.internal.guard.Quarantine;

/** A rule that cannot fail guards nothing: each is shown a planted violation. */
class RulesFireTest {

  static final List<ArchRule> CODE_RULES =
      Stream.concat(
              Stream.of(
                  CodeRules.NO_KAFKA_INTERNALS,
                  CodeRules.NO_DEBEZIUM,
                  CodeRules.NULL_MARKED,
                  WorkerRules.NO_LOOK_INTO_THE_WORKER,
                  WorkerRules.NO_REFLECTION),
              ModuleBoundary.ALL.stream()
                  .flatMap(it -> Stream.of(it.staysInItsPackages(), it.knowsOnlyItsNeighbours())))
          .toList();

  @ParameterizedTest
  @ValueSource(classes = {UsesAppInfoParser.class, UsesRuntime.class, UsesInternals.class})
  void should_fire_when_internals_of_kafka_are_used(Class<?> planted) {
    assertFires(CodeRules.NO_KAFKA_INTERNALS, planted, "use the public API");
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        KnowsTheWorker.ByMbean.class,
        KnowsTheWorker.ByStack.class,
        KnowsTheWorker.ByThreadName.class,
        KnowsTheWorker.ByClassName.class
      })
  void should_fire_when_another_package_looks_into_the_worker(Class<?> planted) {
    assertFires(WorkerRules.NO_LOOK_INTO_THE_WORKER, planted, "delivery.worker]");
  }

  @ParameterizedTest
  @ValueSource(classes = {KnowsTheWorker.ByLoading.class, KnowsTheWorker.ByField.class})
  void should_fire_when_another_package_uses_reflection(Class<?> planted) {
    assertFires(WorkerRules.NO_REFLECTION, planted, "delivery.worker]");
  }

  @Test
  void should_fire_when_debezium_is_used() {
    assertFires(CodeRules.NO_DEBEZIUM, UsesDebezium.class, "by its schema name");
  }

  @Test
  void should_fire_when_a_package_is_not_null_marked() {
    assertFires(CodeRules.NULL_MARKED, Unmarked.class, "add a package-info.java");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "libraries/core/postgresql-schema",
        "libraries/client",
        "smt-extensions",
        "connect-plugin",
        "operations"
      })
  void should_fire_when_a_module_knows_too_much(String module) {
    ArchRule rule = ModuleBoundary.of(module).knowsOnlyItsNeighbours();

    assertFires(rule, UsesDebezium.class, "move the code to the module that may know the class");
  }

  @ParameterizedTest
  @ValueSource(strings = {"testing/test-support", "testing/embedded-stack"})
  void should_fire_when_test_helpers_know_what_they_are_to_test(String module) {
    ArchRule rule = ModuleBoundary.of(module).knowsOnlyItsNeighbours();

    assertFires(rule, UsesDebezium.class, "to know as little as it can");
  }

  @ParameterizedTest
  @ValueSource(strings = {"connect-plugin", "operations"})
  void should_fire_when_the_internals_of_the_smts_are_used(String module) {
    ArchRule rule = ModuleBoundary.of(module).knowsOnlyItsNeighbours();

    assertFires(rule, Quarantine.class, "org.outboxconnect.smt.internal.guard.FlatRecord");
  }

  @Test
  void should_fire_when_a_class_lies_in_a_foreign_package() {
    assertFires(
        ModuleBoundary.of("libraries/client").staysInItsPackages(),
        Unmarked.class,
        "move the class into");
  }

  @ParameterizedTest
  @FieldSource("CODE_RULES")
  void should_fail_when_a_rule_has_nothing_to_look_at(ArchRule rule) {
    JavaClasses nothing = new ClassFileImporter().importClasses();

    assertThatThrownBy(() -> rule.check(nothing)).hasMessageContaining("failed to check any");
  }

  @Test
  void should_name_the_missing_line_when_a_module_has_no_boundary() {
    assertThatThrownBy(() -> ModuleBoundary.of("new-module"))
        .hasMessageContainingAll("[new-module]", "[Hint: add a line to ModuleBoundary.ALL");
  }

  @Test
  void should_say_how_to_build_when_there_are_no_class_files() {
    assertThatThrownBy(() -> Repository.mainClasses("testing"))
        .hasMessageContainingAll("No class files", "[Hint: build it first");
  }

  private static void assertFires(ArchRule rule, Class<?> planted, String cure) {
    JavaClasses classes = new ClassFileImporter().importClasses(planted);

    assertThat(rule.evaluate(classes).hasViolation()).isTrue();
    assertThatThrownBy(() -> rule.check(classes))
        .hasMessageContainingAll(planted.getSimpleName(), cure);
  }
}
