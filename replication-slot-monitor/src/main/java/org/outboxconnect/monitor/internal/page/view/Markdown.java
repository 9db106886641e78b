package org.outboxconnect.monitor.internal.page.view;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.commonmark.Extension;
import org.commonmark.ext.gfm.tables.TablesExtension;
import org.commonmark.ext.heading.anchor.HeadingAnchorExtension;
import org.commonmark.node.AbstractVisitor;
import org.commonmark.node.HardLineBreak;
import org.commonmark.node.HtmlBlock;
import org.commonmark.node.HtmlInline;
import org.commonmark.node.Image;
import org.commonmark.node.Link;
import org.commonmark.node.Node;
import org.commonmark.node.Text;
import org.commonmark.parser.Parser;
import org.commonmark.renderer.html.HtmlRenderer;

/**
 * Converts Markdown to HTML. Only this class uses commonmark, so that library is not loaded until a
 * page is first converted.
 */
final class Markdown extends AbstractVisitor {

  private static final List<Extension> EXTENSIONS =
      List.of(TablesExtension.create(), HeadingAnchorExtension.create());
  private static final Parser PARSER = Parser.builder().extensions(EXTENSIONS).build();
  private static final HtmlRenderer RENDERER =
      HtmlRenderer.builder().extensions(EXTENSIONS).escapeHtml(true).sanitizeUrls(true).build();
  private static final Pattern RELATIVE_LINK = Pattern.compile("([\\w./-]+)(#.*|)");

  private final ManualPage page;

  private Markdown(ManualPage page) {
    this.page = page;
  }

  static String toHtml(String markdown, ManualPage page) {
    Node document = PARSER.parse(markdown);
    document.accept(new Markdown(page));
    return RENDERER.render(document);
  }

  /**
   * Rewrites a relative link to the URL at which the monitor serves the linked page. If the linked
   * file is not bundled in the monitor's jar, the link becomes plain text, followed by the file's
   * path.
   */
  @Override
  public void visit(Link link) {
    Matcher relative = RELATIVE_LINK.matcher(link.getDestination());
    if (!relative.matches()) {
      return;
    }
    String file = page.resolve(relative.group(1));
    String url = page.linkTo(file);
    if (url != null) {
      link.setDestination(url + relative.group(2));
      return;
    }
    replaceWithText(link, file);
  }

  /**
   * Replaces an image with its alternative text and its path. Images are not bundled in the jar,
   * and the page's Content-Security-Policy header would block them.
   */
  @Override
  public void visit(Image image) {
    replaceWithText(image, page.resolve(image.getDestination()));
  }

  private static void replaceWithText(Node node, String file) {
    while (node.getFirstChild() != null) {
      node.insertBefore(node.getFirstChild());
    }
    node.insertBefore(new Text(" (%s in the repository)".formatted(file)));
    node.unlink();
  }

  @Override
  public void visit(HtmlBlock html) {
    if (html.getLiteral().startsWith("<!--")) {
      html.unlink();
    }
  }

  @Override
  public void visit(HtmlInline html) {
    if (html.getLiteral().equals("<br>")) {
      html.insertBefore(new HardLineBreak());
      html.unlink();
    }
  }
}
