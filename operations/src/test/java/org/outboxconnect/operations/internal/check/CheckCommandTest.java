package org.outboxconnect.operations.internal.check;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.cli.Json;

class CheckCommandTest {

  private static final Path PRESETS = Installation.ROOT.resolve("connector-configs");
  private static final Path STRIMZI = Installation.ROOT.resolve("deploy/strimzi");

  @TempDir Path folder;

  @Test
  void should_find_nothing_in_the_shipped_files() throws IOException {
    List<String> arguments = new ArrayList<>(List.of("--separately"));
    try (Stream<Path> presets = Files.list(PRESETS);
        Stream<Path> resources = Files.list(STRIMZI)) {
      Stream.concat(presets, resources).forEach(file -> arguments.add(file.toString()));
    }
    long connectors =
        arguments.stream()
            .filter(file -> file.matches(".*(/outbox-[^/]*\\.json|connector\\.yaml)"))
            .count();

    JsonNode result = check(arguments.toArray()).exits(0).json();

    assertThat(result.get("connectors")).hasSize((int) connectors).hasSizeGreaterThan(8);
    assertThat(result.get("findings")).isEmpty();
  }

  /** A search that is quadratic in the number of lines would not end for hours. */
  @Test
  void should_read_a_file_with_half_a_million_blank_lines() throws IOException {
    String preset = Files.readString(PRESETS.resolve("outbox-cdc.json"));

    check(Files.writeString(folder.resolve("blank.json"), "\n".repeat(500_000) + preset)).exits(0);
  }

  @Test
  void should_read_an_emoji_when_it_is_at_the_end_of_the_parsers_buffer() throws IOException {
    for (int offset = 1_020; offset < 1_030; offset++) {
      String text = "#".repeat(offset) + "😀\n" + resource();

      check(Files.writeString(folder.resolve("a.yaml"), text)).exits(0);
    }
  }

  @Test
  void should_merge_the_worker_files() {
    Path connector = PRESETS.resolve("outbox-cdc-exactly-once.json");
    Path worker = PRESETS.resolve("worker.properties");

    assertThat(check(connector, "--worker", worker).exits(1).out()).contains("exactly-once-off");
    check(
            connector,
            "--worker",
            worker,
            "--worker",
            PRESETS.resolve("worker-exactly-once.properties"))
        .exits(0);
  }

  @ParameterizedTest
  @CsvSource({
    "wrapped.json, UTF-8",
    "bare, UTF-16LE",
    "a.properties, UTF-16BE",
    "a.properties, UTF-8",
    "a.yaml, UTF-8",
    "a.yaml, UTF-16LE"
  })
  void should_find_the_same_error_in_every_format_with_bom_and_crlf(String name, Charset charset)
      throws IOException {
    ObjectNode wrapped =
        (ObjectNode) Json.MAPPER.readTree(PRESETS.resolve("outbox-cdc.json").toFile());
    ObjectNode config = wrapped.withObjectProperty("config").put("producer.override.acks", 1);
    String text =
        switch (name) {
          case "wrapped.json" -> wrapped.toPrettyString();
          case "bare" -> config.toPrettyString();
          case "a.properties" ->
              config
                  .propertyStream()
                  .map(entry ->
                      entry.getKey() + " = " + entry.getValue().asText().replace("\\", "\\\\"))
                  .collect(Collectors.joining("\n"));
          default ->
              Files.readString(STRIMZI.resolve("kafka-connect.yaml"))
                  + "---\n---\n"
                  + resource()
                  + "    producer.override.acks: 1\n    slot.drop.on.stop: false\n";
        };
    Path file =
        Files.writeString(folder.resolve(name), "\uFEFF" + text.replace("\n", "\r\n"), charset);

    assertThat(check(file).exits(1).json().findValuesAsText("rule"))
        .containsExactly("producer-acks");
  }

  @Test
  void should_check_the_documents_of_one_file_against_each_other() throws IOException {
    String second =
        resource().replace("  name: outbox\n", "  name: other\n")
            + "    <<: {errors.tolerance: all, slot.name: x}\n";
    Path file = Files.writeString(folder.resolve("both.yml"), resource() + "---\n" + second);

    assertThat(check(file).exits(1).json().findValuesAsText("rule"))
        .containsExactly(
            "errors-tolerated", "shared-slot", "shared-publication", "shared-topic-prefix");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a.json | {"database.password": hunter2} | invalid JSON at line 1
          a.json | ["hunter2"] | expected an object
          a.json | '' | expected an object
          a.yaml | password: "hunter2 | not valid YAML at line 1
          a.yaml | password: "hunter2\\UFFE30EEE" | not valid YAML
          a.yaml | password: *hunter2 | quote values that start with
          a.yaml | password: @hunter2 | quote values that start with
          a.yaml | password: ,hunter2 | quote values that start with
          a.yaml | {kind: KafkaConnector, spec: {config: {database.password:hunter2}}} | a key without a value at line 1
          a.yaml | kind: Secret | contains no connector
          a.properties | password=\\uhunter2 | not a valid properties file
          """)
  void should_answer_bad_input_with_one_line(String name, String text, String expected)
      throws IOException {
    Path file = Files.writeString(folder.resolve(name), text);

    Ctl.Result result = Ctl.PLAIN.run("config", "check", file.toString()).exits(2);

    assertThat(result.text())
        .hasLineCount(1)
        .contains(name, expected, "[Hint: ")
        .doesNotContain("hunter2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a.json", "a.yaml", "a.properties"})
  void should_name_the_file_and_the_encoding_when_it_is_latin_1(String name) throws IOException {
    Path file = Files.writeString(folder.resolve(name), "password=hunter2ä\n", ISO_8859_1);

    assertThat(Ctl.PLAIN.run("config", "check", file.toString()).exits(2).text())
        .hasLineCount(1)
        .contains(name, "is not UTF-8", "[Hint: save it as UTF-8]")
        .doesNotContain("hunter2");
  }

  private static String resource() throws IOException {
    return Files.readString(STRIMZI.resolve("kafka-connector.yaml"));
  }

  private static Ctl.Result check(Object... arguments) {
    return Ctl.PLAIN.run(
        Stream.concat(
                Stream.of("config", "check", "--output", "json"),
                Stream.of(arguments).map(Object::toString))
            .toArray(String[]::new));
  }

  @ParameterizedTest
  @CsvSource({"Template, objects", "List, items"})
  void should_check_a_connector_inside_other_resources(String kind, String key) throws IOException {
    Path file =
        Files.writeString(
            folder.resolve("all.yaml"),
            "kind: %s\n%s:\n- kind: List\n  items:\n  - {kind: KafkaConnector, spec: {class: OutboxCdcSource}}\n"
                .formatted(kind, key));

    assertThat(check(file).exits(1).json().get("connectors")).hasSize(1);
  }

  @Test
  void should_refuse_files_that_expand_beyond_the_limits() throws IOException {
    StringBuilder merges = new StringBuilder("kind: KafkaConnector\nm0: &m0 {a: b}\n");
    for (int level = 1; level <= 24; level++) {
      merges.append("m%1$d: &m%1$d {<<: [*m%2$d, *m%2$d]}\n".formatted(level, level - 1));
    }
    String keys =
        IntStream.range(0, 2_000)
            .mapToObj("\"k%d\": null"::formatted)
            .collect(Collectors.joining(","));

    assertThat(
            check(Files.writeString(folder.resolve("a.yaml"), merges + "spec: {config: *m24}"))
                .exits(2)
                .err())
        .contains("more than 100,000");
    assertThat(
            check(Files.writeString(folder.resolve("a.json"), "{\"config\": {" + keys + "}}"))
                .exits(2)
                .err())
        .contains("more than 1,000 keys");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a.json | {"items": [%s{}]} | {}, | 1000000 | more than 100,000 keys and values
          a.yaml | items: [%sa] | a, | 1000000 | more than 100,000 keys and values
          a.json | {"config": {"table.include.list": "%sa.b"}} | a.b, | 20000 | more than 1,000 entries
          a.yaml | {kind: KafkaConnector, spec: {config: {table.include.list: "%sa.b"}}} | a.b, | 20000 | more than 1,000 entries
          a.properties | transforms=%sa | a, | 20000 | more than 1,000 entries
          """)
  void should_refuse_a_long_list(String name, String form, String item, int items, String expected)
      throws IOException {
    Path file = Files.writeString(folder.resolve(name), form.replace("%s", item.repeat(items)));

    assertThat(check(file).exits(2).err()).contains(name, expected);
  }
}
