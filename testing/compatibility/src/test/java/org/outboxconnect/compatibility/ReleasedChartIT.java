package org.outboxconnect.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.testing.RequiredTool;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * Values that the latest release's chart accepted must still give a connector that the worker
 * accepts.
 */
@Tag("extended")
@RequiredTool("helm")
class ReleasedChartIT {

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String CHART = "deploy/helm/outbox-connect";
  private static final String POLICY = "transforms.guard.on.violation";
  private static final String PLACEMENT = "transforms.outbox.table.fields.additional.placement";
  private static final String CONNECT = "org.apache.kafka.connect.transforms.";

  @TempDir Path folder;

  /** The values below {@code connector}: each preset, and each rule about parking both ways. */
  static Stream<Map<String, ?>> connectors() {
    Stream<Map<String, ?>> presets =
        Stream.of("", "exactly-once", "no-overrides").map(preset -> Map.of("preset", preset));
    Stream<Map<String, ?>> configs =
        Stream.of(
                withSmt("guard,headers,outbox,own", CONNECT + "RegexRouter"),
                withSmt("guard, headers, outbox, own", "io.example.ExtractTopic$Header"),
                withSmt("guard,headers,outbox,own", CONNECT + "InsertHeader"),
                withSmt("own,guard,headers,outbox", CONNECT + "InsertHeader"),
                withSmt("own,guard,headers,outbox", "${env:SMT}"),
                withSmt("guard,headers,outbox,own", "${env:ROUTER}"),
                Map.of(PLACEMENT, "event_type:header,shard: Partition"),
                Map.of(PLACEMENT, "partition:header:partitioned"),
                Map.of("transaction.boundary", "INTERVAL"),
                Map.of("producer.override.interceptor.classes", ""),
                Map.of("producer.override.interceptor.classes", "io.example.Tracing"))
            .map(config -> Map.of("config", config));
    return Stream.concat(presets, configs);
  }

  private static Map<String, String> withSmt(String chain, String type) {
    return Map.of("transforms", chain, "transforms.own.type", type);
  }

  @ParameterizedTest
  @MethodSource("connectors")
  void should_park_exactly_where_that_can_work(Map<String, ?> values) throws Exception {
    ConnectorModel connector = render(Current.path(CHART), values);

    assertThat(connector.onViolation())
        .isEqualTo(connector.parkingObstacle().isEmpty() ? "park" : "fail");
  }

  @Test
  void should_keep_a_policy_that_the_values_set() throws Exception {
    Map<String, String> config = Map.of(POLICY, "quarantine", "transaction.boundary", "interval");

    assertThat(render(Current.path(CHART), Map.of("config", config)).onViolation())
        .isEqualTo("quarantine");
  }

  @ParameterizedTest
  @MethodSource("connectors")
  void should_keep_the_settings_of_the_latest_chart(Map<String, ?> values) throws Exception {
    Release release = Release.LATEST;
    release.assumeBuilt();
    Map<String, String> released = render(release.path(CHART), values).settings();

    assertThat(render(Current.path(CHART), values).settings()).containsAllEntriesOf(released);
  }

  private ConnectorModel render(Path chart, Map<String, ?> connector) throws IOException {
    Path values = folder.resolve("values.json");
    JSON.writeValue(values.toFile(), Map.of("connector", connector));
    List<String> command = new ArrayList<>(List.of("helm", "template", "shop", chart.toString()));
    command.addAll(List.of("--values", values.toString(), "--show-only=templates/connector.yaml"));
    command.add(
        "--set=image.repository=tools,database.host=db,database.name=shop,install.secret=a,cleanup.secret=b,monitor.secret=c");
    Path errors = folder.resolve("errors.txt");
    Process helm = new ProcessBuilder(command).redirectError(errors.toFile()).start();
    String yaml = new String(helm.getInputStream().readAllBytes(), UTF_8);
    assertThat(helm.onExit().join().exitValue()).as(Files.readString(errors)).isZero();

    JsonNode spec =
        JSON.valueToTree(new Load(LoadSettings.builder().build()).loadFromString(yaml))
            .required("spec");
    Map<String, String> settings = new HashMap<>();
    settings.put("connector.class", spec.required("class").asText());
    spec.required("config")
        .properties()
        .forEach(key -> settings.put(key.getKey(), key.getValue().asText()));
    return new ConnectorModel(settings);
  }
}
