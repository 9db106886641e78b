package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/** The sources and artifacts of each release, as built by scripts/build-baseline.sh. */
enum Release {
  /** Relays with Debezium's own class, and has no outboxctl, chart or starter. */
  FIRST("dfd95a8"),
  /** Has only PostgreSQL, and neither sends nor recognizes probes. */
  SECOND("0488192d"),
  THIRD("7aafc2c4");

  static final Release LATEST = THIRD;

  private final String commit;

  Release(String commit) {
    this.commit = commit;
  }

  /** Skips the calling test if the script found no git history; fails if the script did not run. */
  void assumeBuilt() throws IOException {
    Path skipped = folder().resolve("skipped");
    if (Files.exists(skipped)) {
      Assumptions.abort("Compatibility check skipped: " + Files.readString(skipped).strip());
    }
    assertThat(folder().resolve("commit"))
        .as("build of the release [Hint: mvn verify -Pci -pl testing/compatibility -am]")
        .isRegularFile();
  }

  /** A file or folder of the released tree, which must exist. */
  Path path(String relative) {
    Path path = folder().resolve("tree").resolve(relative);
    assertThat(path).as("released file").exists();
    return path;
  }

  /** The files below a folder of the released tree, relative to that folder and sorted. */
  List<String> files(String folder) throws IOException {
    Path base = path(folder);
    try (Stream<Path> files = Files.walk(base)) {
      return files
          .filter(Files::isRegularFile)
          .map(file -> base.relativize(file).toString())
          .sorted()
          .toList();
    }
  }

  Path jar(String artifactId) throws IOException {
    return artifact(artifactId + "-\\d.*\\.jar");
  }

  /** The library jar of each module that was built, by artifact ID. */
  Map<String, Path> jars() throws IOException {
    Map<String, Path> jars = new TreeMap<>();
    for (Path jar : artifacts("outbox-[a-z0-9-]+-\\d[\\d.]+(-SNAPSHOT)?\\.jar")) {
      jars.put(jar.getFileName().toString().replaceFirst("-\\d.*", ""), jar);
    }
    return jars;
  }

  Path pluginArchive() throws IOException {
    return artifact("outbox-connect-\\d.*\\.zip");
  }

  /** The monitor with its dependencies. */
  Path monitorJar() throws IOException {
    return artifact("replication-slot-monitor\\.jar");
  }

  Path outboxctlJar() throws IOException {
    return artifact("outboxctl\\.jar");
  }

  @Override
  public String toString() {
    return commit;
  }

  private Path artifact(String nameRegex) throws IOException {
    List<Path> found = artifacts(nameRegex);
    assertThat(found)
        .as("released artifact %s [Hint: delete %s to rebuild it]", nameRegex, folder())
        .hasSize(1);
    return found.get(0);
  }

  private List<Path> artifacts(String nameRegex) throws IOException {
    Pattern pattern = Pattern.compile(".*/target/" + nameRegex);
    try (Stream<Path> files =
        Files.find(path(""), 4, (file, attributes) -> pattern.matcher(file.toString()).matches())) {
      return files.toList();
    }
  }

  private Path folder() {
    return Path.of(System.getProperty("outbox.baseline", "target/baseline"), commit);
  }
}
