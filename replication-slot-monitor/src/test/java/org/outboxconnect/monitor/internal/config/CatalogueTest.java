package org.outboxconnect.monitor.internal.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every setting is read, checked and documented. */
class CatalogueTest {

  static final Path EXAMPLE =
      Path.of(System.getProperty("outbox.root", ".."), "replication-slot-monitor/example.yaml");

  static List<Input.Key> settings() {
    return ConfigLoader.catalog().stream().filter(key -> !key.variable().isEmpty()).toList();
  }

  @ParameterizedTest
  @MethodSource("settings")
  void should_be_read_and_checked(Input.Key key) {
    ConfigException refused =
        catchThrowableOfType(
            ConfigException.class, () -> ConfigLoader.load(EXAMPLE, Map.of(key.variable(), "")));

    String index = key.variable().endsWith("_0") ? "[0]" : "";
    assertThat(refused.problems())
        .extracting(ConfigProblem::path)
        .contains("%s%s (from %s)".formatted(key.path(), index, key.variable()));
  }

  @ParameterizedTest
  @MethodSource("settings")
  void should_be_in_the_example(Input.Key key) {
    assertThat(EXAMPLE).content().containsPattern(key.path().replaceAll(".*\\.", "") + "(-file)?:");
  }

  @Test
  void should_have_a_variable_of_its_own() {
    assertThat(settings()).extracting(Input.Key::variable).doesNotHaveDuplicates();
  }

  @Test
  void should_load_the_example() {
    MonitorConfig config = ConfigLoader.load(EXAMPLE, new HashMap<>());

    assertThat(config.thresholds())
        .isEqualTo(org.outboxconnect.diagnosis.internal.rules.Thresholds.DEFAULTS);
    assertThat(config.servers()).extracting(ServerConfig::name).containsExactly("orders");
    assertThat(config.servers().get(0).canary().kafka()).isNotNull();
    assertThat(config.connectClusters()).hasSize(1);
    assertThat(config.webhooks()).hasSize(1);
  }
}
