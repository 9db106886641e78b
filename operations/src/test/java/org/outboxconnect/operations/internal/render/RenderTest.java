package org.outboxconnect.operations.internal.render;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.cli.Json;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

class RenderTest {

  @ParameterizedTest
  @CsvSource({
    "outbox-cdc, --relay=cdc",
    "outbox-cdc-exactly-once, --preset=exactly-once",
    "outbox-cdc-sharded, --shards=2 --shard=0",
    "outbox-polling-no-overrides, --relay=polling --preset=no-overrides"
  })
  void should_equal_the_preset(String preset, String arguments) throws IOException {
    Path file = Installation.ROOT.resolve("connector-configs/" + preset + ".json");

    assertThat(render(arguments).exits(0).json()).isEqualTo(Json.MAPPER.readTree(file.toFile()));
  }

  @ParameterizedTest
  @CsvSource({
    "--relay=cdc, park",
    "--preset=no-overrides, fail",
    "--set=transaction.boundary=interval, fail",
    "--set=transaction.boundary=interval --set=transforms.guard.on.violation=park, park"
  })
  void should_park_by_default_only_where_that_works(String arguments, String policy) {
    assertThat(
            render(arguments).exits(0).json().at("/config/transforms.guard.on.violation").asText())
        .isEqualTo(policy);
  }

  @ParameterizedTest
  @CsvSource({
    "--relay=cdc, 2",
    "--set=tasks.max=1, 1",
    "--set=exactly.once.support=required, 1",
    "--one-table, 1"
  })
  void should_choose_a_standby_only_where_that_works(String arguments, String tasks) {
    assertThat(render(arguments).exits(0).json().at("/config/tasks.max").asText()).isEqualTo(tasks);
  }

  @Test
  void should_equal_the_packaged_Strimzi_resource() throws IOException {
    Path file = Installation.ROOT.resolve("deploy/strimzi/kafka-connector.yaml");

    assertThat(yaml(render("--format=strimzi").exits(0).out()))
        .isEqualTo(yaml(Files.readString(file)));
  }

  @Test
  void should_keep_dependent_keys_in_agreement_for_each_shard() {
    List<JsonNode> shards =
        yaml(
            render(
                    "--format=strimzi --name=Sales --shards=2 --platform=rds --topic-pattern=shop.${aggregate_type}")
                .exits(0)
                .out());

    assertThat(shards)
        .extracting(each -> each.at("/metadata/name").asText())
        .containsExactly("sales-2-0", "sales-2-1");
    assertThat(shards.get(1).at("/spec/config").toString())
        .contains(
            "\"slot.name\":\"sales_2_1\"",
            "\"publication.name\":\"sales_2_1\"",
            "topic.pattern\":\"shop.${aggregate_type}\"",
            "topic.replacement\":\"shop.${routedByValue}\"",
            "sslmode\":\"require\"");
  }

  @Test
  void should_keep_odd_values_in_every_format() throws IOException {
    String odd = " a\\b\"ü\n#: =%s";
    Properties properties = new Properties();
    properties.load(new StringReader(withTable("properties", odd).out()));

    assertThat(properties.getProperty("table")).isEqualTo(odd);
    assertThat(withTable("json", odd).json().at("/config/table").asText()).isEqualTo(odd);
    assertThat(yaml(withTable("strimzi", odd).out()).get(0).at("/spec/config/table").asText())
        .isEqualTo(odd);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--db-password-ref=hunter2",
        "--slot=Upper",
        "--publication=OrderEvents",
        "--connector=..",
        "--shards=2",
        "--shards=65",
        "--topic-pattern=shop.",
        "--relay=polling --slot=a",
        "--set=slot.name=a"
      })
  void should_reject_invalid_input_in_one_line(String arguments) {
    Ctl.Result result = render(arguments).exits(2);

    assertThat(result.text()).hasLineCount(1).contains("[Hint: ").doesNotContain("hunter2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"direct", "low-latency", "high-throughput"})
  void should_say_what_replaces_a_removed_preset(String preset) {
    assertThat(render("--preset=" + preset).exits(2).text())
        .contains(preset, "[Hint: remove it", "CHANGELOG.md", "--set");
  }

  private static Ctl.Result render(String arguments) {
    return Ctl.PLAIN.run(("config render " + arguments).split(" "));
  }

  private static Ctl.Result withTable(String format, String table) {
    return Ctl.PLAIN
        .run("config", "render", "--relay=polling", "--format", format, "--outbox", table)
        .exits(0);
  }

  private static List<JsonNode> yaml(String text) {
    List<JsonNode> documents = new ArrayList<>();
    new Load(LoadSettings.builder().build())
        .loadAllFromString(text)
        .forEach(each -> documents.add(Json.MAPPER.valueToTree(each)));
    return documents;
  }
}
