package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.config.ConnectorCheck;

@Tag("ci")
class ReleasedFilesIT {

  @ParameterizedTest
  @ValueSource(strings = {"connector-configs", "schema"})
  void should_keep_every_released_file_name(String folder) throws IOException {
    Release.assumeBuilt();
    List<String> released =
        Release.files(folder).stream()
            .filter(file -> !file.matches("(src|target)/.*|pom\\.xml"))
            .toList();

    assertThat(released).isNotEmpty();
    assertThat(released)
        .as(
            "released files missing from %s/ [Hint: users' scripts name them, so keep them]",
            folder)
        .filteredOn(file -> !Files.isRegularFile(Current.path(folder).resolve(file)))
        .isEmpty();
  }

  @Test
  void should_find_nothing_in_the_released_cdc_files() throws IOException {
    Release.assumeBuilt();
    assertThat(Release.files("connector-configs"))
        .filteredOn(file -> file.startsWith("outbox-cdc"))
        .isNotEmpty()
        .allSatisfy(
            file ->
                assertThat(
                        ConnectorCheck.check(
                            Files.readString(Release.path("connector-configs/" + file))))
                    .as(file)
                    .isEmpty());
  }

  @Test
  void should_list_the_checksums_of_the_release() throws Exception {
    Release.assumeBuilt();
    Map<String, String> released = new TreeMap<>();
    for (String file : Release.files("schema/migrations")) {
      released.put(file, ReleasedMigrationsTest.sha256(Release.path("schema/migrations/" + file)));
    }

    assertThat(ReleasedMigrationsTest.checksums())
        .as("released-migrations.sha256 [Hint: it changes only when the baseline moves]")
        .containsExactlyInAnyOrderEntriesOf(released);
  }
}
