package org.outboxconnect.monitor.internal.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Thresholds that are upside down would be silent, or skip the warning. */
class ThresholdOrderTest {

  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "silent-warning: 2m, silent-critical: 1m|silent-warning|silent-critical, which is 1m|2m",
        "inactive-warning: 1h|inactive-warning|inactive-critical, which is 30m by default|1h",
        "inactive-critical: 1m|inactive-critical|inactive-warning, which is 5m by default|1m",
        "waiting-warning: 6m|waiting-warning|waiting-critical, which is 5m by default|6m",
        "giant-info: 1h|giant-info|giant-warning, which is 15m by default|1h",
        "trend-window: 1m|trend-window|shortest-trend, which is 3m by default|1m",
        "horizon-warning: 300000000|horizon-warning|horizon-critical, which is 200000000|300000000",
        "exhaustion-warning: 1h, exhaustion-critical: 4h"
            + "|exhaustion-critical|exhaustion-warning, which is 1h|4h",
        "exhaustion-warning: 1h|exhaustion-warning|exhaustion-critical, which is 4h by default|1h"
      })
  void should_be_refused_when_they_are_upside_down(
      String settings, String key, String other, String found) {
    assertThat(Yaml.problems(folder, Yaml.SERVER + "thresholds: {%s}\n".formatted(settings)))
        .singleElement()
        .satisfies(problem -> {
          assertThat(problem.path()).isEqualTo("thresholds." + key);
          assertThat(problem.expected()).contains(other);
          assertThat(problem.found()).isEqualTo(found);
          assertThat(problem.hint()).contains("must not be greater", "change one of them");
        });
  }

  @Test
  void should_name_the_variable_when_it_came_from_the_environment() {
    Map<String, String> variables = Map.of("OUTBOX_MONITOR_THRESHOLDS_SILENT_WARNING", "2m");

    assertThat(Yaml.problems(folder, Yaml.SERVER, variables))
        .extracting(ConfigProblem::path)
        .containsExactly(
            "thresholds.silent-warning (from OUTBOX_MONITOR_THRESHOLDS_SILENT_WARNING)");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "silent-warning: 1m, silent-critical: 1m",
        "exhaustion-warning: 2h, exhaustion-critical: 1h",
        "inactive-warning: 1h, inactive-critical: 2h"
      })
  void should_be_taken_when_they_are_in_order(String settings) {
    assertThat(Yaml.load(folder, Yaml.SERVER + "thresholds: {%s}\n".formatted(settings)))
        .isNotNull();
  }

  @Test
  void should_not_be_compared_with_what_cannot_be_read() {
    String text = Yaml.SERVER + "thresholds: {silent-critical: soon}\n";

    assertThat(Yaml.problems(folder, text))
        .extracting(ConfigProblem::path)
        .containsExactly("thresholds.silent-critical");
  }

  @Test
  void should_lower_the_default_waiting_warning_to_the_released_thresholds() {
    String text = Yaml.SERVER + "thresholds: {confirm-flat: 20s, waiting-critical: 30s}\n";

    assertThat(Yaml.load(folder, text).thresholds().waitingWarning()).hasSeconds(20);
  }
}
