package org.outboxconnect.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/** The files and artifacts of each release in releases.txt, as built by build-baseline.sh. */
enum Release {
  /** Relays with Debezium's own class, and has no outboxctl, chart or starter. */
  V0_1_0,
  /** Has only PostgreSQL, and neither sends nor recognizes probes. */
  V0_2_0,
  /** Adds the other stores. */
  V0_3_0,
  /** Adds explicit topics, held events and {@code @Idempotent}. */
  V0_4_0,
  /** Parks, holds and spills under CDC, and stores the payloads of quarantined events. */
  V0_5_0,
  /** Stores safety copies, and its offsets have the number of the last held event. */
  V0_6_0,
  /** Retries parked events automatically, and its restart requests carry their history. */
  V0_7_0,
  /** Adds the one-table setup. */
  V0_8_0,
  /** Keeps each row until Kafka has its event, and so has pending rows and baselines. */
  V0_9_0,
  /** Moves overtaken rows, notes removed ones, replays from Kafka, and has no WAL messages. */
  V0_10_0;

  static final Release LATEST = values()[values().length - 1];

  private static final Path BUILDS = Current.path("testing/compatibility/target/baseline");
  private static final Set<Release> PROVIDED = EnumSet.noneOf(Release.class);

  static List<Release> since(Release first) {
    return Stream.of(values()).filter(release -> release.isAtLeast(first)).toList();
  }

  /** The gate upgrades from the latest release, and the extended tier from these. */
  static List<Release> earlier() {
    return Stream.of(values()).filter(release -> release != LATEST).toList();
  }

  static List<Release> latest() {
    return List.of(LATEST);
  }

  boolean isAtLeast(Release other) {
    return compareTo(other) >= 0;
  }

  /** Whether a transient event has a row until Kafka has it. Otherwise an upgrade converts it. */
  boolean keepsRows() {
    return isAtLeast(V0_9_0);
  }

  /** Skips the calling test if the script finds no git history. */
  void assumeBuilt() throws IOException {
    provide(this);
    Path skipped = BUILDS.resolve(this + ".skipped");
    if (Files.exists(skipped)) {
      Assumptions.abort("Compatibility check skipped: " + Files.readString(skipped).strip());
    }
  }

  /** Builds a release at its first use, unless the cache has it. */
  private static synchronized void provide(Release release) {
    if (PROVIDED.contains(release)) {
      return;
    }
    ProcessBuilder script =
        new ProcessBuilder(
            "bash",
            Current.path("scripts/build-baseline.sh").toString(),
            release.toString(),
            "-Dmaven.repo.local=" + System.getProperty("outbox.maven.repository"));
    script.environment().put("MAVEN", System.getProperty("outbox.maven"));
    try {
      Process process = script.redirectErrorStream(true).start();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8);
      assertThat(process.onExit().join().exitValue()).as(output).isZero();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    PROVIDED.add(release);
  }

  /** A file or folder of the released tree, which must exist. The tree has no src folders. */
  Path path(String relative) {
    Path path = folder().resolve("tree").resolve(relative);
    assertThat(path).as("file of release %s", this).exists();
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
    return artifact(artifactId + "-[\\d.]+(-SNAPSHOT)?\\.jar");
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

  /** The version. Up to 0.4.0, the names of the artifacts have 0.1.0-SNAPSHOT instead. */
  @Override
  public String toString() {
    return name().substring(1).replace('_', '.');
  }

  private Path artifact(String nameRegex) throws IOException {
    List<Path> found = artifacts(nameRegex);
    assertThat(found)
        .as("artifact %s of release %s [Hint: list its module in releases.txt]", nameRegex, this)
        .hasSize(1);
    return found.get(0);
  }

  private List<Path> artifacts(String nameRegex) throws IOException {
    try (Stream<Path> files = Files.list(folder().resolve("artifacts"))) {
      return files.filter(file -> file.getFileName().toString().matches(nameRegex)).toList();
    }
  }

  private Path folder() {
    provide(this);
    return BUILDS.resolve(toString());
  }
}
