package org.outboxconnect.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SamplesTest {

  @TempDir Path root;

  @BeforeEach
  void writeSources() throws IOException {
    Files.writeString(
        root.resolve("a.py"),
        """
        def main():
            # sample: outer
            if ready:
                # sample: inner
                write()
                # sample: end

            commit()

            # sample: end
        # sample: twice
        # sample: end
        # sample: twice
        # sample: end
        # sample: open
        """);
    Files.writeString(root.resolve("a.js"), "// sample: query\nquery(`$1\\n`);\n// sample: end\n");
  }

  @Test
  void should_replace_only_the_marked_fences_when_sources_have_changed() {
    String page =
        """
        <!-- sample: a.py#outer -->
        ```python
        old()
        ```
        ```sql
        SELECT 1;
        ```
        <!-- sample: a.js#query -->
        ```javascript
        ```
        """;

    assertThat(Samples.fill(page, root))
        .isEqualTo(
            """
            <!-- sample: a.py#outer -->
            ```python
            if ready:
                write()

            commit()
            ```
            ```sql
            SELECT 1;
            ```
            <!-- sample: a.js#query -->
            ```javascript
            query(`$1\\n`);
            ```
            """);
  }

  @Test
  void should_indent_the_sample_when_its_fence_is_in_a_list() {
    String page = "1. Write:\n\n   <!-- sample: a.py#inner -->\n   ```python\n%s   ```\n";

    assertThat(Samples.fill(page.formatted(""), root)).isEqualTo(page.formatted("   write()\n"));
  }

  @ParameterizedTest
  @CsvSource({
    "b.py#outer, [b.py] does not exist",
    "a.py#none, has no region [none]",
    "a.py#twice, more than one region [twice]",
    "a.py#open, has no end",
    "a.py, Cannot read [<!-- sample: a.py -->]"
  })
  void should_fail_when_a_sample_cannot_be_found(String reference, String message) {
    String page = "<!-- sample: %s -->\n```python\n```\n".formatted(reference);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> Samples.fill(page, root))
        .withMessageContaining(message);
  }

  @Test
  void should_fail_when_no_fence_follows_the_comment() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Samples.fill("<!-- sample: a.py#inner -->\nText\n```\n```\n", root))
        .withMessageContaining("directly before a code fence");
  }

  @Test
  void should_report_a_java_fence_when_it_names_no_source() {
    String page =
        "<!-- sample: A.java#a -->\n```java\na();\n```\n```java\nb();\n```\n```javascript\nc();\n```\n";

    assertThat(Samples.javaWithoutSource(page)).containsExactly("b();");
  }
}
