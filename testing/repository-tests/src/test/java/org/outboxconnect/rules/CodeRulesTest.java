package org.outboxconnect.rules;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.lang.ArchRule;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The rules, applied to the code as it is. {@link RulesFireTest} shows that each can fail. */
class CodeRulesTest {

  static Stream<String> modules() {
    return Repository.modulesWithMainCode().stream();
  }

  static Stream<String> pluginModules() {
    return modules().filter(Set.of("smt-extensions", "connect-plugin")::contains);
  }

  @ParameterizedTest
  @MethodSource("modules")
  void should_know_only_its_neighbours(String module) {
    check(module, ModuleBoundary.of(module).knowsOnlyItsNeighbours());
  }

  @ParameterizedTest
  @MethodSource("modules")
  void should_stay_in_its_packages(String module) {
    check(module, ModuleBoundary.of(module).staysInItsPackages());
  }

  @ParameterizedTest
  @MethodSource("modules")
  void should_use_no_internals_of_kafka(String module) {
    check(module, CodeRules.NO_KAFKA_INTERNALS);
  }

  @ParameterizedTest
  @MethodSource("pluginModules")
  void should_use_no_class_of_debezium(String module) {
    check(module, CodeRules.NO_DEBEZIUM);
  }

  @ParameterizedTest
  @MethodSource("modules")
  void should_mark_every_package_for_null_checks(String module) {
    check(module, CodeRules.NULL_MARKED);
  }

  @Test
  void should_keep_sql_out_of_the_engine() {
    check(
        "libraries/relay",
        noClasses().should().dependOnClassesThat().resideInAPackage("java.sql.."));
  }

  @Test
  void should_have_no_cycle_between_the_packages_of_the_starter() {
    check(
        "libraries/integrations/spring-boot-starter",
        slices().matching("org.outboxconnect.(**)").should().beFreeOfCycles());
  }

  @Test
  void should_keep_the_assumptions_about_connect_in_one_package() {
    check("connect-plugin", WorkerRules.NO_LOOK_INTO_THE_WORKER);
    check("connect-plugin", WorkerRules.NO_REFLECTION);
  }

  @Test
  void should_have_no_cycle_between_the_packages_of_delivery() {
    check(
        "connect-plugin",
        slices()
            .matching("org.outboxconnect.connect.internal.(**)")
            .that(describe("are in delivery", slice -> slice.getNamePart(1).startsWith("delivery")))
            .should()
            .beFreeOfCycles());
  }

  private static void check(String module, ArchRule rule) {
    rule.check(Repository.mainClasses(module));
  }
}
