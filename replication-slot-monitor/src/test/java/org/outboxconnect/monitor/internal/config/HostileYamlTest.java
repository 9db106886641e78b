package org.outboxconnect.monitor.internal.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** Whatever a file holds, it is refused in words, soon, and without quoting it. */
@Timeout(20)
class HostileYamlTest {

  @TempDir private Path folder;

  static Stream<Arguments> texts() {
    return Stream.of(
        Arguments.of("servers: [hunter2\n", "a syntax error at line 2, column 1"),
        Arguments.of("servers:\n\t- name: hunter2\n", "a syntax error at line 2, column 1"),
        Arguments.of("servers:\n  - a: 1\n hunter2: b\n", "a syntax error at line 3, column "),
        Arguments.of("a: b: hunter2\n", "a syntax error at line 1, column 5"),
        Arguments.of("password: @hunter2\n", "a syntax error at line 1, column 11"),
        Arguments.of("password: \"hunter2\\UFFE30EEE\"\n", "a syntax error"),
        Arguments.of("a: 1\nb: {c: [], password: ab,hunter2}\n", "a key without a value at line 2"),
        Arguments.of("password: !hunter2 x\n", "a tag at line 1, column 11"),
        Arguments.of("password: !!str hunter2\n", "a tag at line 1, column 11"),
        Arguments.of("servers: !!set {hunter2}\n", "a tag at line 1, column 10"),
        Arguments.of("a: 1\n---\nb: hunter2\n", "a second document at line 2, column 1"),
        Arguments.of("listen: x\nlisten: hunter2\n", "a duplicate at line"),
        Arguments.of("password: *hunter2\n", "an alias at line 1, column 11"),
        Arguments.of("password: &hunter2 x\n", "an anchor at line 1, column 11"),
        Arguments.of("servers: &a [*a]\n", "an anchor at line 1, column 10"),
        Arguments.of("a: 1\n<<: *hunter2\n", "an alias at line 2, column 5"),
        Arguments.of(bomb(), "an anchor at line 1, column 5"),
        Arguments.of("a: 1\nb: \0hunter2\n", "a syntax error at line 2, column 4"),
        Arguments.of("[".repeat(100_000), "more at line 1, column 21"),
        Arguments.of("a: [" + "b,".repeat(500_000) + "]", "more at line 1"),
        Arguments.of("{a: ".repeat(100_000), "more at line 1"),
        Arguments.of("# " + "x".repeat(1 << 20) + "\n", "more"),
        Arguments.of("just hunter2\n", "string"),
        Arguments.of("- a\n- hunter2\n", "a list"),
        Arguments.of("\0\0\0", "a syntax error at line 1, column 1"));
  }

  private static String bomb() {
    StringBuilder bomb = new StringBuilder("a0: &a0 [x, x]\n");
    for (int level = 1; level < 40; level++) {
      bomb.append("a%1$d: &a%1$d [*a%2$d, *a%2$d]\n".formatted(level, level - 1));
    }
    return bomb.toString();
  }

  @ParameterizedTest
  @MethodSource("texts")
  void should_refuse_it_in_words(String text, String found) {
    assertThat(Yaml.problems(folder, text))
        .singleElement()
        .extracting(ConfigProblem::found)
        .asString()
        .contains(found);
  }

  @Test
  void should_speak_of_aliases_only_where_there_is_one() {
    assertThat(Yaml.problems(folder, "a: b: c\n"))
        .singleElement()
        .returns("valid YAML, one document, no tags", ConfigProblem::expected);
    assertThat(Yaml.problems(folder, "a: *b\n"))
        .singleElement()
        .returns("YAML without anchors and aliases", ConfigProblem::expected);
  }

  @Test
  void should_have_a_reason_to_refuse_aliases() { // the bomb's control: the parser lets it pass
    LoadSettings settings = LoadSettings.builder().setMaxAliasesForCollections(100).build();

    assertThat(new Load(settings).loadFromString(bomb())).isInstanceOf(Map.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void should_read_a_file_with_a_byte_order_mark_and_windows_line_ends(Charset charset)
      throws IOException {
    Path file = Files.writeString(folder.resolve("a.yaml"), "\uFEFFa: ä\r\nb: c\r\n", charset);

    assertThat(YamlFile.read(file)).isEqualTo(Map.of("a", "ä", "b", "c"));
  }

  @Test
  void should_read_an_emoji_when_it_is_at_the_end_of_the_parsers_buffer() {
    for (int offset = 1_020; offset < 1_030; offset++) {
      Path file = Yaml.file(folder, "#".repeat(offset) + "😀\na: {b: ''}\nc:\n");

      assertThat(YamlFile.read(file)).isEqualTo(Map.of("a", Map.of("b", ""), "c", ""));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"postgres://mon@db/shop", "jdbc:postgresql://db/shop"})
  void should_refuse_a_url_when_the_next_line_continues_it(String url) {
    assertThat(Yaml.problems(folder, "servers:\n  - url: " + url + "\n      password:hunter2\n"))
        .singleElement()
        .returns("white space", ConfigProblem::found);
  }

  @Test
  void should_refuse_what_is_no_text() throws IOException {
    byte[] bytes = new byte[4_096];
    new Random(6).nextBytes(bytes);
    Path file = Files.write(folder.resolve("binary"), bytes);

    assertThat(refused(file).problems())
        .singleElement()
        .returns("another encoding", ConfigProblem::found);
  }

  @Test
  void should_refuse_a_file_that_cannot_be_read() {
    assertThat(refused(folder.resolve("missing")).problems())
        .singleElement()
        .returns("no such file", ConfigProblem::found);
    assertThat(refused(folder).problems())
        .singleElement()
        .returns("a readable file", ConfigProblem::expected)
        .returns("a directory", ConfigProblem::found);
  }

  @Test
  void should_refuse_a_value_of_another_kind_wherever_it_stands() {
    assertThat(Yaml.problems(folder, "servers:\n  - [a]\n  - name: {a: b}\n    slots: x\n"))
        .extracting(ConfigProblem::path, ConfigProblem::found)
        .contains(
            org.assertj.core.groups.Tuple.tuple("servers[0]", "a list"),
            org.assertj.core.groups.Tuple.tuple("servers[1].name", "a mapping"),
            org.assertj.core.groups.Tuple.tuple("servers[1].slots", "an invalid string"));
  }

  private static ConfigException refused(Path file) {
    return catchThrowableOfType(ConfigException.class, () -> ConfigLoader.load(file, Map.of()));
  }
}
