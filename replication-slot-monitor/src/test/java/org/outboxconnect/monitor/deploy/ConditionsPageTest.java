package org.outboxconnect.monitor.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.internal.rules.Condition;

/** Generates the table of conditions in Troubleshooting from {@link Condition}. */
class ConditionsPageTest {

  private static final Path PAGE = Yaml.ROOT.resolve("docs/operations/troubleshooting.md");
  private static final String MARK = "<!-- Generated from the code by ConditionsPageTest. -->\n\n";

  @Test
  void should_list_every_kind_of_finding() throws IOException {
    String page = Files.readString(PAGE);
    int start = page.indexOf(MARK) + MARK.length();
    String expected =
        page.substring(0, start) + table() + page.substring(page.indexOf("\n## ", start));
    if (Boolean.getBoolean("outbox.regenerate")) {
      Files.writeString(PAGE, expected);
    }

    assertThat(PAGE)
        .as("write it again with -Doutbox.regenerate=true")
        .content()
        .isEqualTo(expected);
  }

  private static String table() {
    StringBuilder table =
        new StringBuilder(
            "| The monitor's finding | The rule of `doctor` | Alert and remedy |\n|---|---|---|\n");
    Stream.of(Condition.values())
        .sorted(Comparator.comparing(Condition::label))
        .forEach(kind ->
            table.append(
                "| `%s` | `%s` | [%3$s](../runbooks/%3$s.md) |\n"
                    .formatted(kind.label(), kind.rule(), kind.alertName())));
    return table.toString();
  }
}
