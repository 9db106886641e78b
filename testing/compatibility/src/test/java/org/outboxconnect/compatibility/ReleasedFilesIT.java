package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.operations.config.ConnectorCheck;

@Tag("ci")
class ReleasedFilesIT {

  /** Build files, tests, the chart's templates and the schema dump, which users do not name. */
  private static final String PRIVATE =
      "(generated|prometheus/tests|helm/[^/]+/(templates|files))/.*|pom\\.xml";

  @Test
  void should_keep_the_files_of_the_latest_release() throws IOException {
    Release release = Release.LATEST;
    release.assumeBuilt();
    assertNamesAreKept(release, "connector-configs");
    assertNamesAreKept(release, "schema");
    assertNamesAreKept(release, "deploy");
    assertCdcFilesHaveNoFindings(release);
  }

  private static void assertNamesAreKept(Release release, String folder) throws IOException {
    List<String> released =
        release.files(folder).stream().filter(file -> !file.matches(PRIVATE)).toList();

    assertThat(released).isNotEmpty();
    assertThat(released)
        .as(
            "released files missing from %s/ [Hint: users' scripts name them, so keep them]",
            folder)
        .filteredOn(file -> !Files.isRegularFile(Current.path(folder).resolve(file)))
        .isEmpty();
  }

  private static void assertCdcFilesHaveNoFindings(Release release) throws IOException {
    assertThat(release.files("connector-configs"))
        .filteredOn(file -> file.startsWith("outbox-cdc"))
        .isNotEmpty()
        .allSatisfy(file ->
            assertThat(
                    ConnectorCheck.check(
                        Files.readString(release.path("connector-configs/" + file))))
                .as(file)
                .isEmpty());
  }

  @Test
  void should_list_the_checksums_of_the_latest_release() throws Exception {
    Release release = Release.LATEST;
    release.assumeBuilt();
    Map<String, String> released = new TreeMap<>();
    for (String file : release.files("schema/migrations")) {
      released.put(file, ReleasedMigrationsTest.sha256(release.path("schema/migrations/" + file)));
    }

    assertThat(ReleasedMigrationsTest.checksums())
        .as("released-migrations.sha256 [Hint: it changes only after a release]")
        .containsExactlyInAnyOrderEntriesOf(released);
  }
}
