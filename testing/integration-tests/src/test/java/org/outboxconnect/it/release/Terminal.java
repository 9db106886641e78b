package org.outboxconnect.it.release;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.WorkFolder;

/** Runs Bash commands. Each keeps the directory and the exports of the one before it. */
final class Terminal implements AutoCloseable {

  private static final Duration LIMIT = Duration.ofMinutes(18);

  private final WorkFolder work = WorkFolder.create();
  private final Path state = work.path().resolve("state");
  private final Path directory;
  private int commands;

  Terminal(Path directory) throws IOException {
    this.directory = directory;
    Files.createFile(state);
  }

  /** Returns the output of a command, which must succeed. */
  String run(String command) throws IOException {
    String saveState = "{ export -p; printf 'cd %q' \"$PWD\"; } >\"$1\"";
    try (ChildProcess bash = start(command + "\n" + saveState)) {
      bash.awaitExit(LIMIT);
      String output = Files.readString(bash.logFile());
      assertThat(bash.exitCode()).as("%s%n%s", command, output).hasValue(0);
      return output;
    }
  }

  void save(String file, String content) throws IOException {
    Files.writeString(Path.of(run("pwd").strip(), file), content);
  }

  /** The process lasts until the command and its background jobs have ended. */
  ChildProcess start(String command) {
    String script = "set -eo pipefail\nsource \"$1\"\n" + command + "\nwait";
    commands++;
    return ChildProcess.start(
        "bash",
        List.of("bash", "-c", script, "bash", state.toString()),
        Map.of(),
        directory,
        work.log("command-" + commands));
  }

  @Override
  public void close() {
    work.close();
  }
}
