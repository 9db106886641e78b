package org.outboxconnect.queue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Jobs that one kind of process runs: the test classes of a module, or a single shell command.
 *
 * @param command starts a process that reads job names and answers as {@link Worker} expects
 */
record Suite(String name, Path directory, List<String> command, List<String> jobs) {

  static final String INTEGRATION = "integration";
  static final String OPTIONS = "jvm-options";
  static final String CLASSES = "classes";

  /** The suites that {@link SuiteRecorder} has written. */
  static List<Suite> recorded(Path root, Path queue) throws IOException {
    Path folder = Files.createDirectories(queue.resolve(INTEGRATION));
    List<Suite> suites = new ArrayList<>();
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path classes : files.filter(file -> file.endsWith(CLASSES)).sorted().toList()) {
        Path module = folder.relativize(classes.getParent());
        List<String> command =
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@" + classes.resolveSibling(OPTIONS),
                "org.outboxconnect.queue.TestJvm"); // by name: this JVM has no JUnit
        List<String> jobs = Files.readAllLines(classes).stream().distinct().sorted().toList();
        suites.add(new Suite(INTEGRATION + "/" + module, root.resolve(module), command, jobs));
      }
    }
    return suites;
  }

  /** A suite whose only job passes if a Bash command exits with 0. */
  static Suite ofCommand(Path root, String name, String command) {
    String script =
        "read -r && bash -euo pipefail -c \"$0\" </dev/null && echo '%s' && read -r"
            .formatted(Worker.PASSED);
    return new Suite(
        "command/" + name, root, List.of("bash", "-c", script, command), List.of(name));
  }

  /** This suite with only the jobs whose ID contains a match. */
  Suite matching(Pattern pattern) {
    List<String> matches = jobs.stream().filter(job -> pattern.matcher(idOf(job)).find()).toList();
    return new Suite(name, directory, command, matches);
  }

  /** Names a job in the console, in the results and among the logs. */
  String idOf(String job) {
    return name + "/" + job.replaceFirst("^org\\.outboxconnect\\.", "");
  }
}
