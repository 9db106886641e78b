package org.outboxconnect.operations.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.outboxconnect.operations.internal.cli.Json;
import org.outboxconnect.operations.internal.cli.Terminal;

/**
 * Runs outboxctl with an environment and an input.
 *
 * @param variables evaluated when a command runs, so that a server whose address is replaced before
 *     then never starts
 * @param storesPassword whether install gets --store-password, unless it names a password's source
 */
public record Ctl(Map<String, Supplier<String>> variables, String input, boolean storesPassword) {

  /** Knows no server, and has no input. */
  public static final Ctl PLAIN = new Ctl(Map.of("HOME", () -> "/nonexistent"), "", false);

  public record Result(int code, String out, String err) {

    public Result exits(int expected) {
      assertThat(code).as("exit code after:%n%s", text()).isEqualTo(expected);
      return this;
    }

    public String text() {
      return out + err;
    }

    public JsonNode json() {
      try {
        return Json.MAPPER.readTree(out);
      } catch (IOException notJson) {
        throw new UncheckedIOException(notJson);
      }
    }
  }

  public Ctl with(String variable, String value) {
    return with(variable, () -> value);
  }

  Ctl with(String variable, Supplier<String> value) {
    Map<String, Supplier<String>> changed = new HashMap<>(variables);
    changed.put(variable, value);
    return new Ctl(changed, input, storesPassword);
  }

  public Ctl withoutConnect() {
    return with("OUTBOXCTL_CONNECT", "");
  }

  public Ctl withoutKafka() {
    return with("OUTBOXCTL_BOOTSTRAP_SERVER", "");
  }

  public Ctl answering(String line) {
    return new Ctl(variables, line + "\n", storesPassword);
  }

  public Ctl storingPassword(boolean stores) {
    return new Ctl(variables, input, stores);
  }

  private List<String> complete(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    if (storesPassword
        && all.indexOf("install") == 0
        && all.stream().noneMatch(each -> each.contains("password"))) {
      all.add(1, "--store-password");
    }
    return all;
  }

  public Map<String, String> environment() {
    Map<String, String> environment = new HashMap<>();
    variables.forEach((name, value) -> environment.put(name, value.get()));
    return environment;
  }

  /** Runs a command in this JVM. */
  public Result run(String... arguments) {
    return run(new StringWriter(), arguments);
  }

  /** Aborts a command just before a step of its plan, without running any of its error handling. */
  public void abortBeforeStep(int step, String... arguments) {
    Runnable abort =
        () -> {
          throw new Aborted();
        };
    assertThatExceptionOfType(Aborted.class)
        .isThrownBy(() -> runBeforeStep(step, abort, arguments).exits(0));
  }

  /** Runs a command, and an action just before a step of its plan. */
  public Result runBeforeStep(int step, Runnable action, String... arguments) {
    StringWriter out =
        new StringWriter() {
          @Override
          public void write(String text, int offset, int length) {
            if (text.startsWith("Step " + step + " of")) {
              action.run();
            }
            super.write(text, offset, length);
          }
        };
    return run(out, arguments);
  }

  private static final class Aborted extends Error {
    private static final long serialVersionUID = 1;
  }

  private Result run(StringWriter out, String... arguments) {
    StringWriter err = new StringWriter();
    Terminal terminal =
        new Terminal(
            new BufferedReader(new StringReader(input)),
            new PrintWriter(out),
            new PrintWriter(err),
            false,
            environment(),
            Clock.systemUTC());
    int code = Outboxctl.run(terminal, complete(arguments).toArray(String[]::new));
    return new Result(code, out.toString(), err.toString());
  }

  /** Starts the packaged jar, for tests that kill it. Both outputs go to the log. */
  public Process start(Path log, String... arguments) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-jar"));
    command.add(Installation.ROOT.resolve("operations/target/outboxctl.jar").toString());
    command.addAll(complete(arguments));
    ProcessBuilder process = new ProcessBuilder(command);
    process.environment().keySet().removeIf(name -> name.matches("PG.*|OUTBOXCTL_.*"));
    process.environment().putAll(environment());
    return process.redirectErrorStream(true).redirectOutput(log.toFile()).start();
  }
}
