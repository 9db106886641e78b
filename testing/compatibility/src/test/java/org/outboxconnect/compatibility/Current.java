package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** The sources and artifacts of the working tree. */
final class Current {

  private static final Path ROOT = Path.of(System.getProperty("outbox.root", "../.."));
  private static final String VERSION = System.getProperty("outbox.version");

  private Current() {}

  static Path path(String relative) {
    return ROOT.resolve(relative);
  }

  /** Looks on the class path, so that a module may move to another folder. */
  static Path jar(String artifactId) {
    String name = artifactId + "-" + VERSION + ".jar";
    return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
        .map(Path::of)
        .filter(entry -> entry.endsWith(name) && Files.isRegularFile(entry))
        .findFirst()
        .orElseThrow(() ->
            new AssertionError(
                "%s is not on the class path. [Hint: it must be a dependency of testing/compatibility]"
                    .formatted(name)));
  }

  static Path pluginArchive() {
    return besideJar("outbox-connect-plugin", "outbox-connect-" + VERSION + ".zip");
  }

  /** The monitor with its dependencies. */
  static Path monitorJar() {
    return besideJar("outbox-replication-slot-monitor", "replication-slot-monitor.jar");
  }

  static Path outboxctlJar() {
    return besideJar("outbox-operations", "outboxctl.jar");
  }

  private static Path besideJar(String artifactId, String name) {
    Path file = jar(artifactId).resolveSibling(name);
    assertThat(file).as("current artifact [Hint: run Maven with -am]").isRegularFile();
    return file;
  }
}
