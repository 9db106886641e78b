package org.outboxconnect.it.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the workers of each supported version find in the assembled archives. */
@Tag("ci")
class PluginDiscoveryIT {

  private static final String OURS = System.getProperty("outbox.version");
  private static final String DEBEZIUM = "3.8.0.Final";
  private static final String SMT = "org.outboxconnect.smt.";
  private static final String HEADERS = SMT + "OutboxHeaders";
  private static final String CONNECTOR = "io.debezium.connector.postgresql.PostgresConnector";

  private final PluginPath pluginPath = new PluginPath();

  @AfterEach
  void close() {
    pluginPath.close();
  }

  @Test
  void should_find_every_plugin_with_its_version() throws IOException {
    requireEveryPlugin("4.4", "service_load");
  }

  /** Mode hybrid_fail runs both scanners and fails if they disagree. */
  @Test
  @Tag("extended")
  void should_find_every_plugin_with_both_scanners() throws IOException {
    requireEveryPlugin("3.7", "hybrid_fail");
  }

  @ParameterizedTest
  @CsvSource({
    "3.7, hybrid_warn",
    "3.7, only_scan",
    "3.9, hybrid_fail",
    "4.0, hybrid_fail",
    "4.1, hybrid_fail",
    "4.2, hybrid_fail",
    "4.3, hybrid_fail",
    "4.4, hybrid_fail",
    "4.4, hybrid_warn",
    "4.4, only_scan"
  })
  @Tag("soak")
  void should_find_every_plugin_on_every_version_and_in_every_mode(String connect, String discovery)
      throws IOException {
    requireEveryPlugin(connect, discovery);
  }

  private void requireEveryPlugin(String connect, String discovery) throws IOException {
    Path folder = pluginPath.unpack("outbox-connect", "");
    String place = PluginPath.location(folder);

    List<FoundPlugin> found = pluginPath.scan(connect, discovery);

    assertThat(found)
        .contains(
            new FoundPlugin(HEADERS, OURS, place),
            new FoundPlugin(SMT + "OutboxGuard", OURS, place),
            new FoundPlugin(SMT + "OutboxRecord", OURS, place),
            new FoundPlugin(SMT + "IsOutboxInsert", OURS, place),
            new FoundPlugin(CONNECTOR, DEBEZIUM, place),
            new FoundPlugin("io.debezium.transforms.outbox.EventRouter", DEBEZIUM, place))
        .filteredOn(plugin -> plugin.location().equals(place))
        .noneMatch(plugin -> plugin.version().equals("undefined"))
        .extracting(FoundPlugin::className)
        .containsAll(PluginPath.offeredPlugins(folder));
  }

  @Test
  @Tag("soak")
  void should_fail_the_scan_when_a_manifest_is_missing() throws IOException {
    Path folder = pluginPath.unpack("outbox-connect-slim", "");
    PluginPath.removeManifests(folder.resolve("outbox-smt-extensions-%s.jar".formatted(OURS)));

    assertThatThrownBy(() -> pluginPath.scan("4.4", "hybrid_fail"))
        .hasMessageContaining(HEADERS)
        .hasMessageContaining("plugin.discovery");
  }

  @ParameterizedTest
  @ValueSource(strings = {"3.7", "4.4"})
  @Tag("extended")
  void should_still_start_when_two_debezium_versions_share_our_folder(String connect)
      throws IOException {
    Path folder = pluginPath.unpack("outbox-connect", "");
    for (Path jar : PluginPath.jars(Path.of(System.getProperty("outbox.other.debezium")))) {
      Files.copy(jar, folder.resolve(jar.getFileName()));
    }

    List<FoundPlugin> found = pluginPath.scan(connect, "service_load", HEADERS, CONNECTOR);

    assertThat(found)
        .contains(new FoundPlugin(HEADERS, OURS, PluginPath.location(folder)))
        .anyMatch(plugin -> plugin.className().equals(CONNECTOR));
  }

  @Test
  @Tag("extended")
  void should_find_our_plugins_but_not_debezium_when_jars_lie_directly_in_the_plugin_path()
      throws IOException {
    Path folder = pluginPath.unpack("outbox-connect", "");
    for (Path jar : PluginPath.jars(folder)) {
      Files.move(jar, pluginPath.path().resolve(jar.getFileName()));
    }

    assertThat(pluginPath.scan("4.4", "service_load"))
        .anyMatch(plugin -> plugin.className().equals(HEADERS) && plugin.version().equals(OURS))
        .noneMatch(plugin -> plugin.className().equals(CONNECTOR));
  }

  @ParameterizedTest
  @ValueSource(strings = {"3.7", "4.4"})
  @Tag("extended")
  void should_still_work_but_run_the_workers_copy_when_its_libs_hold_our_jar_too(String connect)
      throws IOException {
    Path folder = pluginPath.unpack("outbox-connect", "");
    for (Path jar : PluginPath.ourJars(folder)) {
      pluginPath.addToWorkerLibs(jar);
    }

    assertThat(pluginPath.scan(connect, "service_load", HEADERS))
        .contains(
            new FoundPlugin(HEADERS, OURS, "classpath"),
            new FoundPlugin(HEADERS, OURS, PluginPath.location(folder)))
        .anyMatch(plugin ->
            plugin.version().equals(PluginScan.LOADED) && plugin.location().contains("/libs/"));
    assertThat(pluginPath.sendThroughHeaderStep(connect)).contains("eventType=OrderPlaced");
  }

  @ParameterizedTest
  @ValueSource(strings = {"3.7", "4.4"})
  @Tag("extended")
  void should_write_the_trace_headers_when_no_tracing_library_is_installed(String connect) {
    pluginPath.unpack("outbox-connect", "");

    assertThat(pluginPath.sendThroughHeaderStep(connect))
        .contains("tracing=false", "traceparent=" + HeaderStep.TRACEPARENT);
  }
}
