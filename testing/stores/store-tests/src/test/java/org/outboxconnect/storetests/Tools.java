package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** The packaged tools, with the jars of a store's archive in their folder {@code lib}. */
final class Tools {

  private static final Path ROOT = Path.of(System.getProperty("outbox.root"));

  private final TestStore store;
  private final Path folder;

  Tools(TestStore store, Path folder) throws IOException {
    this.store = store;
    this.folder = folder;
    Files.copy(ROOT.resolve("operations/target/outboxctl.jar"), folder.resolve("outboxctl.jar"));
    Files.copy(
        ROOT.resolve("replication-slot-monitor/target/replication-slot-monitor.jar"),
        folder.resolve("monitor.jar"));
    Path lib = Files.createDirectory(folder.resolve("lib"));
    Path archive =
        ROOT.resolve(
            "scripts/packaging/store-archives/target/outbox-connect-%s-%s.zip"
                .formatted(store.product(), System.getProperty("outbox.version")));
    try (ZipFile zip = new ZipFile(archive.toFile())) {
      for (ZipEntry entry : zip.stream().filter(each -> !each.isDirectory()).toList()) {
        Files.copy(zip.getInputStream(entry), lib.resolve(Path.of(entry.getName()).getFileName()));
      }
    }
  }

  void removeVendorJars() throws IOException {
    try (Stream<Path> jars = Files.list(folder.resolve("lib"))) {
      for (Path jar :
          jars.filter(each -> !each.getFileName().toString().startsWith("outbox-")).toList()) {
        Files.delete(jar);
      }
    }
  }

  String outboxctl(int exitCode, String arguments) throws Exception {
    return outboxctl(exitCode, arguments, store.environment());
  }

  String outboxctl(int exitCode, String arguments, Map<String, String> environment)
      throws Exception {
    return java(
        exitCode,
        environment,
        "-jar",
        folder.resolve("outboxctl.jar").toString(),
        arguments + " --url " + store.url());
  }

  /** The one waiting event is too old at once. */
  String monitor() throws Exception {
    Map<String, String> environment = new HashMap<>(store.environment());
    environment.put("OUTBOX_MONITOR_THRESHOLDS_WAITING_CRITICAL", "1s");
    return java(
        2,
        environment,
        "-jar",
        folder.resolve("monitor.jar").toString(),
        "check --url " + store.url());
  }

  /** Returns the output, after checking the exit code. */
  static String java(
      int exitCode, Map<String, String> environment, String option, String path, String arguments)
      throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Doutbox.root=" + ROOT,
                option,
                path));
    command.addAll(List.of(arguments.split(" ", -1)));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().putAll(environment);
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
    return output;
  }
}
