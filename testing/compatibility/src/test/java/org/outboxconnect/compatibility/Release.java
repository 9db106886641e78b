package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/** The sources and artifacts of the last release, as built by scripts/build-baseline.sh. */
final class Release {

  private static final Path FOLDER =
      Path.of(System.getProperty("outbox.baseline", "target/baseline"));

  private Release() {}

  /** Skips the calling test if the script found no git history; fails if the script did not run. */
  static void assumeBuilt() throws IOException {
    Path skipped = FOLDER.resolve("skipped");
    if (Files.exists(skipped)) {
      Assumptions.abort("Compatibility check skipped: " + Files.readString(skipped).strip());
    }
    assertThat(FOLDER.resolve("commit"))
        .as("build of the release [Hint: mvn verify -Pci -pl testing/compatibility -am]")
        .isRegularFile();
  }

  /** A file or folder of the released tree, which must exist. */
  static Path path(String relative) {
    Path path = FOLDER.resolve("tree").resolve(relative);
    assertThat(path).as("released file").exists();
    return path;
  }

  /** The files below a folder of the released tree, relative to that folder and sorted. */
  static List<String> files(String folder) throws IOException {
    Path base = path(folder);
    try (Stream<Path> files = Files.walk(base)) {
      return files
          .filter(Files::isRegularFile)
          .map(file -> base.relativize(file).toString())
          .sorted()
          .toList();
    }
  }

  static Path jar(String artifactId) throws IOException {
    return artifact(artifactId + "-\\d.*\\.jar");
  }

  static Path pluginArchive() throws IOException {
    return artifact("outbox-connect-\\d.*\\.zip");
  }

  /** The monitor with its dependencies. */
  static Path monitorJar() throws IOException {
    return artifact("replication-slot-monitor\\.jar");
  }

  private static Path artifact(String nameRegex) throws IOException {
    Pattern pattern = Pattern.compile("(.*/)?target/" + nameRegex);
    List<String> found = files("").stream().filter(pattern.asMatchPredicate()).toList();
    assertThat(found)
        .as("released artifact %s [Hint: delete %s to rebuild it]", nameRegex, FOLDER)
        .hasSize(1);
    return path(found.get(0));
  }
}
