package org.outboxconnect.monitor.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig.Watched;
import org.outboxconnect.monitor.internal.config.MonitorConfig;

class MainTest {

  private static final Path USAGE =
      Path.of(
          System.getProperty("outbox.root", ".."),
          "replication-slot-monitor/src/test/resources/usage.txt");
  private static final Path COMMANDS_PAGE =
      Path.of(
          System.getProperty("outbox.root", ".."),
          "docs/reference/replication-slot-monitor-api.md");
  private static final String COMMAND =
      "mvn test -pl replication-slot-monitor -am -Dtest=MainTest"
          + " -Dsurefire.failIfNoSpecifiedTests=false -Doutbox.regenerate=true";

  @TempDir private Path folder;
  private final FakePrograms programs = new FakePrograms();

  @Test
  void should_keep_its_help_text() throws IOException {
    String text =
        Stream.of("", "run", "check", "watch").map(this::help).collect(Collectors.joining("\n"));
    if (Boolean.getBoolean("outbox.regenerate")) {
      Files.writeString(USAGE, text);
    }
    assertThat(USAGE).as("write it again with: %s", COMMAND).content().isEqualTo(text);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "run", "check", "watch"})
  void should_show_a_valid_example_in_the_help_and_on_the_reference_page(String command) {
    Matcher shown = Pattern.compile("(?s)\nExample:\n(.*?\n)\n").matcher(help(command));
    assertThat(shown.find()).isTrue();
    String example = shown.group(1).replaceAll("(?m)^  ", "");
    String arguments = example.replace("\\\n", "").replace("replication-slot-monitor ", "").strip();

    assertThat(arguments).startsWith(command.isEmpty() ? "--" : command);
    assertThat(programs.run((arguments + " --check-config").split(" +", -1))).isZero();
    assertThat(COMMANDS_PAGE).content().contains(example);
  }

  private String help(String command) {
    FakePrograms help = new FakePrograms();
    int code = command.isEmpty() ? help.run("--help") : help.run(command, "--help");
    assertThat(code).isZero();
    assertThat(help.served).isNull();
    return help.out();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--version", "run --version", "check -V", "watch -V"})
  void should_say_its_version(String arguments) {
    assertThat(programs.run(arguments.split(" ", -1))).isZero();
    assertThat(programs.out().strip())
        .isEqualTo("replication-slot-monitor " + System.getProperty("outbox.version"));
  }

  @Test
  void should_run_when_no_command_is_given() {
    assertThat(programs.run()).isZero();
    assertThat(programs.served.servers()).hasSize(1);
  }

  @Test
  void should_run_when_it_is_told_to() {
    assertThat(programs.run("run")).isZero();
    assertThat(programs.served).isNotNull();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "postgres://me:s3cret@db/shop",
        "check --url postgres://me:s3cret@db/shop",
        "watch --url=jdbc:postgresql://db/shop?user=me&password=s3cret",
        "--config=postgres://me:s3cret@db/shop",
        "check --password=s3cret",
        "check --password s3cret",
        "watch -Ws3cret",
        "--url postgres://me:s3 s3cret@db/shop",
        "--url postgres://db/shop --connect http://me:s3cret@connect",
        "check --server postgres://me:s3cret@db/shop"
      })
  void should_not_echo_a_password_from_the_command_line(String arguments) {
    assertThat(programs.run(arguments.split(" ", -1))).isNotZero();
    assertThat(programs.out() + programs.err()).doesNotContain("s3cret");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--bogus", "walk", "--config"})
  void should_end_with_2_when_the_command_line_is_wrong(String argument) {
    assertThat(programs.run(argument)).isEqualTo(2);
    assertThat(programs.err()).contains("[Hint: replication-slot-monitor --help]");
    assertThat(programs.out()).isEmpty();
  }

  @Test
  void should_end_with_2_when_the_settings_are_wrong() {
    programs.environment.put("OUTBOX_MONITOR_SERVERS_0_USER", "");

    assertThat(programs.run("run")).isEqualTo(2);
    assertThat(programs.err()).contains("servers[0].user").doesNotContain("hunter2");
    assertThat(programs.served).isNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"run", "check", "watch"})
  void should_only_check_the_settings_when_it_is_told_to(String command) throws IOException {
    Path secret = Files.writeString(folder.resolve("password"), "hunter2");
    programs.environment.remove("OUTBOX_MONITOR_SERVERS_0_PASSWORD");
    programs.environment.put("OUTBOX_MONITOR_SERVERS_0_PASSWORD_FILE", secret.toString());

    assertThat(programs.run(command, "--check-config")).isZero();
    assertThat(programs.out()).contains("The configuration is valid: servers [orders]");
    assertThat(programs.served).isNull();
    assertThat(programs.polled).isEmpty();
  }

  @Test
  void should_tell_a_secret_that_cannot_be_read_when_the_settings_are_checked() {
    programs.environment.remove("OUTBOX_MONITOR_SERVERS_0_PASSWORD");
    programs.environment.put("OUTBOX_MONITOR_SERVERS_0_PASSWORD_FILE", "/no/such/file");

    assertThat(programs.run("--check-config")).isEqualTo(2);
    assertThat(programs.err())
        .contains("servers[0].password-file", "no such file")
        .doesNotContain("Exception");
  }

  @ParameterizedTest
  @ValueSource(strings = {"run", "check", "watch"})
  void should_try_the_history_folder_when_the_settings_are_checked(String command) {
    programs.environment.put("OUTBOX_MONITOR_HISTORY_DIRECTORY", "/proc/nope");

    assertThat(programs.run(command, "--check-config")).isEqualTo(command.equals("check") ? 3 : 2);
    assertThat(programs.out() + programs.err())
        .contains("Cannot write to history-directory [/proc/nope]: ", "[Hint: ")
        .doesNotContain("Exception");
  }

  @Test
  void should_leave_no_folder_behind_when_the_settings_are_checked() {
    Path below = folder.resolve("a/b");
    programs.environment.put("OUTBOX_MONITOR_HISTORY_DIRECTORY", below.toString());

    assertThat(programs.run("--check-config")).isZero();
    assertThat(folder).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--check-config", "--help", "--version"})
  void should_not_end_with_0_when_nobody_takes_what_it_prints(String argument) {
    programs.full = true;

    assertThat(programs.run(argument)).isEqualTo(1);
  }

  @Test
  void should_read_the_file_wherever_the_option_stands() throws IOException {
    Path file = Files.writeString(folder.resolve("monitor.yaml"), "poll-interval: 3s\n");

    assertThat(programs.run("--config", file.toString(), "run")).isZero();
    assertThat(programs.served.pollInterval()).hasSeconds(3);
    FakePrograms other = new FakePrograms();
    assertThat(other.run("run", "-c", file.toString())).isZero();
    assertThat(other.served.pollInterval()).hasSeconds(3);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"%s", "%s run", "run %s", "check %s", "%s watch --once", "%s run --connector b"})
  void should_need_no_file(String command) {
    FakePrograms bare = new FakePrograms(Statuses.of(Statuses.healthy("db/shop")));
    bare.environment.clear();
    String options = "--url postgres://me@db/shop --connect http://c:1 --connector a --connector b";

    bare.run(command.formatted(options).split(" ", -1));

    MonitorConfig config = bare.served == null ? bare.polled.get(0) : bare.served;
    assertThat(config.connectClusters().get(0).connectors())
        .containsExactly(new Watched("a", "db/shop", null), new Watched("b", "db/shop", null));
  }

  @ParameterizedTest
  @ValueSource(strings = {"run", "check", "watch"})
  void should_print_a_hint_and_not_connect_when_nothing_is_configured(String command) {
    programs.environment.clear();

    assertThat(programs.run(command)).isGreaterThan(1);
    assertThat(programs.out() + programs.err()).contains("--url");
    assertThat(programs.polled).isEmpty();
    assertThat(programs.served).isNull();
  }
}
