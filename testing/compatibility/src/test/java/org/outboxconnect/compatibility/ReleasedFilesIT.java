package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.operations.config.ConnectorCheck;

@Tag("ci")
class ReleasedFilesIT {

  /** Build files, tests, the chart's templates and the schema dump, which users do not name. */
  private static final String PRIVATE =
      "(generated|prometheus/tests|helm/[^/]+/(templates|files))/.*|pom\\.xml";

  static Stream<Arguments> folders() {
    return Stream.of(Release.values())
        .flatMap(
            release ->
                Stream.of("connector-configs", "schema", "deploy")
                    .filter(folder -> release != Release.V0_1_0 || !folder.equals("deploy"))
                    .map(folder -> Arguments.of(release, folder)));
  }

  @ParameterizedTest
  @MethodSource("folders")
  void should_keep_every_released_file_name(Release release, String folder) throws IOException {
    release.assumeBuilt();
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

  @ParameterizedTest
  @EnumSource
  void should_find_nothing_in_the_released_cdc_files(Release release) throws IOException {
    release.assumeBuilt();
    assertThat(release.files("connector-configs"))
        .filteredOn(file -> file.startsWith("outbox-cdc"))
        .isNotEmpty()
        .allSatisfy(
            file ->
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
