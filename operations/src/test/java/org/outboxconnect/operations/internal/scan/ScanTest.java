package org.outboxconnect.operations.internal.scan;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;

/** In the sample sources, a comment that names a rule marks each expected dual write. */
class ScanTest {

  private static final Path SAMPLES =
      Installation.ROOT.resolve("operations/src/test/resources/scan");
  private static final Pattern MARK = Pattern.compile("(?://|#) (publish-[a-z-]+)$");

  @TempDir Path tree;
  private final List<String> expected = new ArrayList<>();

  @BeforeEach
  void copySamples() throws IOException {
    try (Stream<Path> files = Files.walk(SAMPLES)) {
      for (Path sample : files.filter(Files::isRegularFile).toList()) {
        String name = SAMPLES.relativize(sample).toString().replace(".txt", "");
        List<String> lines = Files.readAllLines(sample);
        for (int i = 0; i < lines.size(); i++) {
          Matcher mark = MARK.matcher(lines.get(i));
          if (mark.find()) {
            String confidence = name.endsWith(".java") ? "finding" : "candidate";
            expected.add("%s:%d %s %s".formatted(name, i + 1, mark.group(1), confidence));
          }
        }
        write(name, "\uFEFF" + String.join("\r\n", lines));
        write("node_modules/" + name, String.join("\n", lines));
        write("src/test/" + name, String.join("\n", lines));
      }
    }
  }

  private void write(String name, String text) throws IOException {
    Files.createDirectories(tree.resolve(name).getParent());
    Files.writeString(tree.resolve(name), text, StandardCharsets.UTF_8);
  }

  @Test
  void should_find_exactly_the_dual_writes() throws IOException {
    write("shop/Broken.java", "class {");

    JsonNode result = Ctl.PLAIN.run("scan", tree.toString(), "-o", "json").exits(1).json();

    assertThat(
            result
                .get("dual_writes")
                .valueStream()
                .map(each ->
                    "%s:%s %s %s"
                        .formatted(
                            each.get("file").asText(),
                            each.get("line"),
                            each.get("rule").asText(),
                            each.get("confidence").asText())))
        .hasSizeGreaterThan(10)
        .containsExactlyInAnyOrderElementsOf(expected);
    assertThat(result.get("suppressed")).hasSize(1);
    assertThat(result.get("warnings").toString()).contains("Broken.java was not scanned");
  }

  @Test
  void should_pass_when_every_dual_write_is_suppressed() throws IOException {
    write(
        "worker/stock.go",
        "// outboxctl:ignore-file\n" + Files.readString(SAMPLES.resolve("worker/stock.go.txt")));

    JsonNode sarif =
        Ctl.PLAIN.run("scan", tree.resolve("worker").toString(), "--sarif").exits(0).json();

    JsonNode result = sarif.at("/runs/0/results/0");
    assertThat(result.at("/suppressions/0/kind").asText()).isEqualTo("inSource");
    assertThat(result.at("/locations/0/physicalLocation/artifactLocation/uri").asText())
        .isEqualTo("stock.go");
    assertThat(result.at("/locations/0/physicalLocation/region/startLine").asInt()).isEqualTo(9);
  }

  @Test
  void should_report_adoption_and_mark_what_it_cannot_determine() throws IOException {
    write(
        "deploy/[a]_b.json",
        Files.readString(Installation.ROOT.resolve("connector-configs/outbox-cdc.json")));
    Path report = tree.resolve("report.md");

    Ctl.PLAIN.run("scan", tree.toString(), "--report", report.toString()).exits(1);

    assertThat(report)
        .content()
        .contains(
            "Write: billing/invoices.py:28",
            "Write: shop/Orders.java:58",
            "Hand-written: shop/Orders.java:85")
        .contains(
            "CDC: deploy/\\[a\\]\\_b.json:4",
            "Declared: deploy/",
            "detects duplicates: shop/Orders.java:62")
        .contains("## Cleanup\n\n**Not determined", "## Alerting\n\n**Not determined");
  }

  @Test
  void should_warn_when_a_source_is_latin_1() throws IOException {
    Files.writeString(tree.resolve("Old.java"), "class Old {} // ä\n", ISO_8859_1);

    assertThat(Ctl.PLAIN.run("scan", tree.toString()).exits(1).text())
        .contains("Old.java was not scanned: it is not UTF-8");
  }

  @Test
  void should_not_pass_when_a_file_could_not_be_read() throws IOException {
    Path clean = Files.createDirectory(tree.resolve("clean"));
    Files.writeString(clean.resolve("Fine.java"), "class Fine {}\n");
    Ctl.PLAIN.run("scan", clean.toString()).exits(0);

    Files.writeString(clean.resolve("Broken.java"), "class Broken {\n");

    assertThat(Ctl.PLAIN.run("scan", clean.toString()).exits(1).out())
        .contains("1 could not be scanned");
  }

  @Test
  void should_not_call_a_directory_without_sources_clean() throws IOException {
    Ctl.PLAIN.run("scan", Files.createDirectory(tree.resolve("empty")).toString()).exits(2);
    Ctl.PLAIN.run("scan", tree.resolve("missing").toString()).exits(2);
  }
}
