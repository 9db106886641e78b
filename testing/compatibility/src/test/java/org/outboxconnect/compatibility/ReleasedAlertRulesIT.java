package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.compatibility.RuleTestRun.ALERTS;
import static org.outboxconnect.compatibility.RuleTestRun.FOLDER;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.testing.RequiredTool;

/**
 * The Prometheus rules of the latest release must work with the current monitor, and the current
 * rules must raise the alerts that they raise.
 */
@Tag("extended")
class ReleasedAlertRulesIT {

  private static final Release RELEASE = Release.LATEST;

  /** The monitor's {@code MetricsReferenceTest} generates this page from the exporter. */
  private static final String REFERENCE = "docs/reference/replication-slot-monitor-metrics.md";

  @BeforeAll
  static void buildRelease() throws IOException {
    RELEASE.assumeBuilt();
  }

  static List<String> testFiles() throws IOException {
    return RELEASE.files(FOLDER + "tests");
  }

  @Test
  void should_export_the_metric_with_the_same_labels_when_a_released_rule_reads_it()
      throws IOException {
    Map<String, String> released = metrics(RELEASE.path(REFERENCE));
    // The page omits the metrics about webhooks, which DiagnosisAgreementIT finds in a scrape.
    List<String> used =
        inReleasedRules("(?<![\\w:])(outbox_(?!alert_)\\w+)(?![\\w:])").distinct().toList();

    assertThat(used).contains("outbox_finding_severity", "outbox_slot_time_to_exhaustion_seconds");
    assertThat(released).containsKeys(used.toArray(String[]::new));
    released.keySet().retainAll(used);
    // An additional label would also be a break, because the alerts inherit it.
    assertThat(metrics(Current.path(REFERENCE))).containsAllEntriesOf(released);
  }

  @Test
  void should_keep_the_label_of_a_finding_when_a_released_rule_selects_it() throws IOException {
    List<String> selected =
        inReleasedRules("\\bfinding=~?\"([^\"]+)\"")
            .flatMap(labels -> Stream.of(labels.split("\\|")))
            .toList();

    assertThat(selected)
        .contains("slot_missing", "task_failed")
        .isSubsetOf(Stream.of(Condition.values()).map(Condition::label).toList());
  }

  @ParameterizedTest
  @MethodSource("testFiles")
  @RequiredTool("promtool")
  void should_pass_the_released_tests_when_the_monitor_exports_no_thresholds(
      String file, @TempDir Path folder) throws IOException {
    RuleTestRun.Result result = new RuleTestRun(RELEASE, file, folder).checkExpectations();

    assertThat(result.exitCode()).as(result.output()).isZero();
  }

  @ParameterizedTest
  @MethodSource("testFiles")
  @RequiredTool("promtool")
  void should_raise_each_released_alert_with_its_labels_when_thresholds_are_the_defaults(
      String file, @TempDir Path folder) throws IOException {
    RuleTestRun.Result result = new RuleTestRun(RELEASE, file, folder).compareAlerts(alertRules());

    assertThat(result.exitCode()).as(result.output()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "connect, '{severity: critical}', '{severity: critical, team: shop}', OutboxTaskFailed",
    "slots, 'metric=\"outbox_monitor_exhaustion_warning_seconds\"})', 'metric=\"outbox_monitor_exhaustion_warning_seconds\"}) / 100', OutboxSlotExhaustion"
  })
  @RequiredTool("promtool")
  void should_fail_the_comparison_when_a_label_or_a_threshold_changes(
      String tests, String part, String other, String alert, @TempDir Path folder)
      throws IOException {
    RuleTestRun.Result result =
        new RuleTestRun(RELEASE, tests + ".test.yml", folder)
            .compareAlerts(alertRules().replace(part, other));

    assertThat(result.exitCode()).isNotZero();
    assertThat(result.output()).contains("alertname=\"%s\"".formatted(alert));
  }

  private static String alertRules() throws IOException {
    return Files.readString(Current.path(FOLDER + ALERTS));
  }

  /** The first group of each match in the expressions of the released rules. */
  private static Stream<String> inReleasedRules(String regex) throws IOException {
    List<String> expressions = new ArrayList<>();
    for (String file : List.of(ALERTS, "outbox-recording.rules.yml")) {
      String rules = Files.readString(RELEASE.path(FOLDER + file));
      expressions.addAll(RuleTestRun.parse(rules).findValuesAsText("expr"));
    }
    return Pattern.compile(regex)
        .matcher(String.join("\n", expressions))
        .results()
        .map(match -> match.group(1));
  }

  /** The type, unit, labels and behavior when stale of each metric, by name. */
  private static Map<String, String> metrics(Path page) throws IOException {
    Map<String, String> metrics = new TreeMap<>();
    Pattern.compile("(?m)^\\| `(outbox_\\w+)` ((?:\\|[^|]*){4})")
        .matcher(Files.readString(page))
        .results()
        .forEach(row -> metrics.put(row.group(1), row.group(2)));
    return metrics;
  }
}
