package org.outboxconnect.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Holds the documents to the repository. The commands are not run here (the demo command is, by
 * {@code .ci/run}): these tests see to it that every script, module, profile, test and file that a
 * command names exists.
 */
class DocsTest {

  private static final Pattern RATIONALE = Pattern.compile("rationale\\.md#([\\w-]+)");

  private static final String VERSION = System.getProperty("outbox.version");

  /** In a file name, an image, a dependency, the chart or the README; not that of old releases. */
  private static final Pattern OUR_VERSION =
      Pattern.compile(
          "(?m)(?:outbox-[a-z-]+[-:]|<artifactId>outbox-[\\w-]+</artifactId>\\s*<version>"
              + "|<outbox\\.version>|^(?:version|appVersion): |\\. Version )"
              + "(?!0\\.1\\.0-SNAPSHOT)(\\d+\\.\\d+\\.\\d+)");

  static Stream<Path> documents() {
    return Repository.files("md").stream()
        // Pages under src/ are templates for the archives.
        .filter(file -> !Repository.ROOT.relativize(file).toString().contains("/src/"));
  }

  @ParameterizedTest
  @MethodSource("documents")
  void should_name_only_what_exists_when_it_shows_a_command(Path document) {
    assertThat(Docs.commands(Repository.read(document)))
        .allSatisfy(command -> assertThat(Docs.missing(command, Repository.ROOT)).isEmpty());
  }

  @ParameterizedTest
  @MethodSource("documents")
  void should_lead_somewhere_when_it_links(Path document) {
    assertThat(Docs.brokenLinks(document)).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("documents")
  void should_match_the_source_when_it_shows_a_sample(Path document) throws IOException {
    String page = Repository.read(document);
    String current = Samples.fill(page, Repository.ROOT);
    if (Boolean.getBoolean("outbox.regenerate") && !current.equals(page)) {
      Files.writeString(document, current);
    }

    assertThat(document)
        .as("Samples of [%s]. [Hint: run this test with -Doutbox.regenerate=true]", document)
        .content(UTF_8)
        .isEqualTo(current);
  }

  @ParameterizedTest
  @MethodSource("documents")
  void should_name_the_source_when_it_shows_java(Path document) {
    assertThat(Samples.javaWithoutSource(Repository.read(document)))
        .as(
            "Java fences of [%s] without a source. [Hint: mark a region of a compiled file, and put"
                + " <!-- sample: path/from/root#name --> before the fence]",
            document)
        .isEmpty();
  }

  @ParameterizedTest
  @MethodSource("documents")
  void should_speak_of_this_version(Path document) {
    assertThat(ourVersions(document)).allMatch(VERSION::equals, "is " + VERSION);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "README.md",
        "docs/getting-started.md",
        "deploy/helm/outbox-connect/Chart.yaml",
        "deploy/strimzi/kafka-connect.yaml",
        "examples/kotlin/build.gradle.kts",
        "examples/orders/pom.xml"
      })
  void should_have_this_version_when_it_cannot_derive_it(String file) {
    assertThat(ourVersions(Repository.ROOT.resolve(file))).containsOnly(VERSION);
  }

  @Test
  void should_have_a_section_of_the_changelog_for_this_version() {
    assertThat(Repository.read(Repository.ROOT.resolve("CHANGELOG.md")))
        .contains("\n## " + VERSION);
  }

  private static List<String> ourVersions(Path file) {
    return OUR_VERSION.matcher(Repository.read(file)).results().map(at -> at.group(1)).toList();
  }

  @Test
  void should_answer_every_question_that_the_code_refers_to() {
    String rationale = Repository.read(Repository.ROOT.resolve("docs/development/rationale.md"));

    assertThat(
            Repository.files("java", "sql", "xml", "properties", "sh").stream()
                // A released migration cannot change, and can cite a mechanism that is gone.
                .filter(source -> !source.startsWith(Repository.ROOT.resolve("schema/migrations")))
                .flatMap(source -> RATIONALE.matcher(Repository.read(source)).results())
                .map(match -> match.group(1)))
        .isNotEmpty()
        .isSubsetOf(Docs.anchors(rationale));
  }

  @ParameterizedTest
  @CsvSource({
    "./none.sh, program ./none.sh",
    "mvn verify -pl nowhere, module nowhere",
    "mvn verify -Pnone, profile none",
    "mvn verify -Dit.test=GhostIT, test GhostIT",
    "psql -f testing/none.sql, file testing/none.sql",
    "cat schema/admin/*.txt, file schema/admin/*.txt"
  })
  void should_fire_when_a_command_names_what_is_not_there(String command, String found) {
    assertThat(Docs.missing(command, Repository.ROOT)).containsExactly(found);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mvn verify -Pci -pl testing/repository-tests -am -Dtest=DocsTest",
        "cat schema/admin/*.sql",
        "cd target/dist"
      })
  void should_pass_when_all_that_a_command_names_is_there(String command) {
    assertThat(Docs.missing(command, Repository.ROOT)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"```shell\n./x\n```\n", "```sh\n./x\n```\n", "  ```bash\n  ./x\n  ```\n"})
  void should_read_every_kind_of_shell_fence(String markdown) {
    assertThat(Docs.commands(markdown)).containsExactly("./x");
  }

  @Test
  void should_read_blocks_comments_and_joined_lines() {
    String markdown =
        "```bash\n# a comment\nmvn verify \\\n  -Pci   # why\n```\n```\noutput\n```\n```bash\n./x\n```\n";

    assertThat(Docs.commands(markdown)).isEqualTo(List.of("mvn verify    -Pci", "./x"));
  }
}
