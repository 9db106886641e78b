package org.outboxconnect.monitor.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.monitor.deploy.RuleFiles.Alert;

/** Holds alert rules, their tests, their pages and the exported metrics together. */
class AlertRulesTest {

  static List<Alert> alerts() {
    return RuleFiles.alerts();
  }

  @Test
  void should_use_three_severities() {
    assertThat(alerts()).extracting(Alert::severity).containsOnly("info", "warning", "critical");
  }

  @ParameterizedTest
  @MethodSource("alerts")
  void should_link_to_a_runbook_that_exists(Alert alert) {
    assertThat(alert.runbook()).isEqualTo("docs/runbooks/%s.md".formatted(alert.name()));
    assertThat(Yaml.ROOT.resolve(alert.runbook())).isNotEmptyFile();
  }

  @ParameterizedTest
  @EnumSource(names = {"SLOT_LOST", "SLOT_MISSING"})
  void should_advise_recovery_and_claim_no_loss_when_a_slot_is_gone(Condition kind)
      throws IOException {
    String rules = Files.readString(Yaml.ROOT.resolve("deploy/prometheus/outbox-alerts.rules.yml"));
    String rule =
        rules.substring(rules.indexOf("alert: " + kind.alertName()), rules.indexOf(kind.runbook()));

    assertThat(Yaml.ROOT.resolve(kind.runbook())).content().contains("repair.sql");
    assertThat(List.of(rule, Files.readString(Yaml.ROOT.resolve(kind.runbook()))))
        // The one-table setup keeps no rows, so its texts do state a loss.
        .map(text ->
            text.replaceAll("(?s:## In the one-table.*)|In the one-table.*repair\\.sql", ""))
        .allSatisfy(text ->
            assertThat(text)
                .contains("No event is lost", "outboxctl install")
                .doesNotContain("are lost"));
  }

  @Test
  void should_have_an_alert_for_each_page() {
    Set<String> names = alerts().stream().map(Alert::name).collect(Collectors.toSet());

    assertThat(RuleFiles.files(RuleFiles.RUNBOOKS, ".md"))
        .extracting(Path::getFileName)
        .extracting(Path::toString)
        .filteredOn(file -> !file.equals("README.md"))
        .allSatisfy(file -> assertThat(names).contains(file.replaceFirst("\\.md$", "")));
  }

  @ParameterizedTest
  @EnumSource(Condition.class)
  void should_have_a_rule_for_every_finding(Condition kind) {
    // These rules match a gauge, which is exported whenever their condition holds.
    String selector =
        switch (kind) {
          case SLOT_UNRESERVED -> "outbox_slot_wal_status=\"unreserved\"";
          case SLOT_EXHAUSTION -> "outbox_slot_time_to_exhaustion_seconds";
          case SLOT_TOO_SMALL -> "outbox_slot_headroom_bytes";
          case ARCHIVER_FAILING -> "outbox_server_archiver_failing";
          default -> "finding=~?\"(\\w+\\|)*" + kind.label() + "[|\"]";
        };

    assertThat(alerts())
        .filteredOn(alert -> alert.name().equals(kind.alertName()))
        .isNotEmpty()
        .allSatisfy(alert -> assertThat(alert.expression()).containsPattern(selector));
  }

  /** Each check lists all firing alerts, so the other checks prove that this one stays silent. */
  @ParameterizedTest
  @MethodSource("alerts")
  void should_fire_in_a_promtool_test(Alert alert) {
    assertThat(RuleFiles.expectedSamples())
        .contains("{alertname=\"%s\",severity=\"%s\"}".formatted(alert.name(), alert.severity()));
  }

  /** An alert on a name that nobody exports is silent for ever. */
  @Test
  void should_ask_only_for_what_the_monitor_exports() {
    assertThat(RuleFiles.expressions())
        .isNotEmpty()
        .allSatisfy(expression ->
            assertThat(ExportedMetrics.names()).containsAll(ExportedMetrics.in(expression)));
  }

  @Test
  void should_feed_its_tests_only_with_what_the_monitor_exports() {
    assertThat(RuleFiles.testSeries())
        .isNotEmpty()
        .allSatisfy(
            series -> assertThat(ExportedMetrics.names()).containsAll(ExportedMetrics.in(series)));
  }

  /** So is an alert on a state that doesn't exist. */
  @Test
  void should_ask_only_for_states_that_exist() {
    assertStates("finding", labels(Arrays.stream(Condition.values())));
    assertStates("outbox_slot_severity", labels(Arrays.stream(Severity.values())));
    assertStates("outbox_slot_wal_status", Set.of("reserved", "extended", "unreserved", "lost"));
    assertStates(
        "outbox_connector_task_state",
        Set.of("running", "failed", "paused", "unassigned", "restarting", "destroyed", "unknown"));
  }

  @Test
  void should_find_names_but_neither_recorded_ones_nor_parts() {
    assertThat(
            ExportedMetrics.in("max by (server) (server:outbox_x:max - outbox_a_bytes{b=\"c\"})"))
        .containsExactly("outbox_a_bytes");
  }

  private static void assertStates(String set, Set<String> known) {
    Pattern selector = Pattern.compile(set + "=~?\"([^\"]*)\"");
    assertThat(
            Stream.concat(RuleFiles.expressions().stream(), RuleFiles.testSeries().stream())
                .flatMap(text -> selector.matcher(text).results())
                .flatMap(found -> Arrays.stream(found.group(1).split("\\|"))))
        .isNotEmpty()
        .isSubsetOf(known);
  }

  private static Set<String> labels(Stream<? extends Enum<?>> values) {
    return values.map(value -> value.name().toLowerCase(Locale.ROOT)).collect(Collectors.toSet());
  }
}
