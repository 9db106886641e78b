package org.outboxconnect.monitor.internal.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SecretFileTest {

  @TempDir private Path folder;

  @Test
  void should_see_the_new_secret_when_the_file_has_changed() throws IOException {
    Path file = Files.writeString(folder.resolve("password"), "first\n");
    Supplier<String> password = password(file);

    assertThat(password.get()).isEqualTo("first");
    Files.writeString(file, "second\r\n");
    assertThat(password.get()).isEqualTo("second");
    Files.writeString(file, " third \n\n");
    assertThat(password.get()).isEqualTo(" third \n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void should_read_the_secret_when_it_has_a_byte_order_mark(Charset charset) throws IOException {
    Path file = Files.writeString(folder.resolve("password"), "\uFEFFhunter2ä\r\n", charset);

    assertThat(password(file).get()).isEqualTo("hunter2ä");
  }

  @ParameterizedTest
  @CsvSource({"hunter2ä, ISO-8859-1", "hunter2, UTF-16LE"})
  void should_name_the_file_and_the_encoding_when_it_is_another(String text, Charset charset)
      throws IOException {
    Path file = Files.writeString(folder.resolve("password"), text, charset);

    assertThatThrownBy(password(file)::get)
        .hasMessageContainingAll(file.toString(), "not UTF-8")
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void should_load_but_fail_when_it_is_used_if_the_file_is_not_there() {
    Path file = folder.resolve("missing");
    Supplier<String> password = password(file);

    assertThatThrownBy(password::get)
        .isInstanceOf(UncheckedIOException.class)
        .hasMessageContainingAll(file.toString(), "servers[0].password-file", "no such file");
  }

  @Test
  void should_refuse_a_secret_that_is_empty_or_too_large() throws IOException {
    Path file = Files.writeString(folder.resolve("password"), "\n");
    Supplier<String> password = password(file);

    assertThatThrownBy(password::get).hasMessageContaining("it is empty");
    Files.writeString(file, "x".repeat(70_000));
    assertThatThrownBy(password::get).hasMessageContaining("larger than 64 KiB");
  }

  @Test
  void should_read_the_url_of_a_webhook_at_each_use() throws IOException {
    Path file = Files.writeString(folder.resolve("url"), "https://chat/hunter2\n");
    String text = Yaml.SERVER + "webhooks: [{name: chat, url-file: \"%s\"}]\n".formatted(file);
    Supplier<URI> url = Yaml.load(folder, text).webhooks().get(0).url();

    assertThat(url.get()).isEqualTo(URI.create("https://chat/hunter2"));
    Files.writeString(file, "hunter2\n");
    assertThatThrownBy(url::get)
        .hasMessageContaining("http:// or https://")
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void should_report_every_file_when_it_is_to_be_checked_now() throws IOException {
    Path noUrl = Files.writeString(folder.resolve("url"), "hunter2");
    String text =
        Yaml.SERVER.replace("password: hunter2", "password-file: /no/such/file")
            + "webhooks: [{name: chat, url-file: \"%s\"}]\n".formatted(noUrl);
    Path file = Yaml.file(folder, text);

    assertThat(ConfigLoader.load(file, Map.of())).isNotNull();
    ConfigException refused =
        catchThrowableOfType(
            ConfigException.class, () -> ConfigLoader.load(file, Map.of(), Arguments.NONE, true));
    assertThat(refused.problems())
        .extracting(ConfigProblem::path)
        .containsExactly("servers[0].password-file", "webhooks[0].url-file");
    assertThat(refused).hasMessageNotContaining("hunter2");
  }

  @Test
  void should_be_told_once_when_the_path_is_empty() {
    Path file = Yaml.file(folder, Yaml.SERVER.replace("    password: hunter2\n", ""));
    Map<String, String> variables = Map.of("OUTBOX_MONITOR_SERVERS_0_PASSWORD_FILE", "");

    ConfigException refused =
        catchThrowableOfType(
            ConfigException.class, () -> ConfigLoader.load(file, variables, Arguments.NONE, true));
    assertThat(refused.problems())
        .singleElement()
        .returns("a path", ConfigProblem::expected)
        .returns("nothing", ConfigProblem::found);
  }

  @Test
  void should_be_told_once_when_the_file_of_another_program_is_missing() {
    String canary = "    canary: {slots: [a], kafka: {topic: t, properties-file: %s}}\n";
    for (String wrong : java.util.List.of("\"\"", "/no/such/file")) {
      Path file = Yaml.file(folder, Yaml.SERVER + canary.formatted(wrong));
      ConfigException refused =
          catchThrowableOfType(
              ConfigException.class, () -> ConfigLoader.load(file, Map.of(), Arguments.NONE, true));
      assertThat(refused.problems()).as(wrong).hasSize(1);
    }
  }

  @Test
  void should_say_that_it_is_a_directory() {
    assertThatThrownBy(password(folder)::get)
        .hasMessageContaining("password-file: a directory. [Hint");
  }

  private Supplier<String> password(Path file) {
    String text = Yaml.SERVER.replace("password: hunter2", "password-file: \"" + file + "\"");
    return Yaml.load(folder, text).servers().get(0).access().password();
  }
}
