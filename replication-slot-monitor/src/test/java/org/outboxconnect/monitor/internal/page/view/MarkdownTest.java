package org.outboxconnect.monitor.internal.page.view;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MarkdownTest {

  @Test
  void should_escape_raw_html_and_drop_script_links() {
    assertThat(html("<script>x()</script>\n\nDrop <slot> [now](javascript:x())"))
        .contains("&lt;script&gt;", "&lt;slot&gt;")
        .doesNotContain("<script", "javascript:");
  }

  @Test
  void should_render_tables_anchors_and_line_breaks_without_comments() {
    assertThat(html("<!-- generated -->\n\n## What's `max_age`?\n\n|a|\n|-|\n|b<br>c|"))
        .contains("<h2 id=\"whats-max_age\">", "<td>b<br />")
        .doesNotContain("generated");
  }

  @Test
  void should_link_to_bundled_pages_and_name_other_files() {
    assertThat(html("[a](../../schema/README.md#x) [the `POM`](../../pom.xml) [c](#y)"))
        .contains(
            "href=\"../../docs/schema/README.md#x\"",
            "the <code>POM</code> (pom.xml in the repository)",
            "href=\"#y\"");
  }

  @Test
  void should_describe_an_image_instead_of_requesting_it() {
    assertThat(html("![The page](../images/a.png)"))
        .contains("The page (docs/images/a.png in the repository)")
        .doesNotContain("<img");
  }

  private static String html(String markdown) {
    return Markdown.toHtml(markdown, new ManualPage("docs/runbooks/README.md"));
  }
}
