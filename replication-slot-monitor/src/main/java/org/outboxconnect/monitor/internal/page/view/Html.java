package org.outboxconnect.monitor.internal.page.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import gg.jte.html.HtmlInterceptor;
import gg.jte.html.HtmlTemplateOutput;
import gg.jte.html.OwaspHtmlTemplateOutput;
import gg.jte.output.StringOutput;
import java.util.Base64;
import java.util.HexFormat;
import java.util.regex.Pattern;
import org.outboxconnect.contract.internal.Hex;
import org.outboxconnect.contract.internal.Resources;

/** Renders templates with HTML escaping, and holds the style sheet that all pages share. */
public final class Html {

  private static final String RESOURCES = "/org/outboxconnect/monitor/internal/page/";

  /**
   * The style sheet, with Unix line ends. Browsers normalize line ends before they hash a style
   * sheet, so with other line ends their hash would differ from {@link #STYLE_HASH}.
   */
  static final String STYLE = read("status.css").replace("\r\n", "\n");

  /** The style sheet's SHA-256 hash, in Base64. */
  private static final String STYLE_HASH =
      Base64.getEncoder()
          .encodeToString(HexFormat.of().parseHex(Hex.sha256(STYLE.getBytes(UTF_8))));

  /** The value of the HTTP header that allows only the style sheet and the browser tab's icon. */
  public static final String CONTENT_SECURITY_POLICY =
      "default-src 'none'; style-src 'sha256-%s'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
          .formatted(STYLE_HASH);

  /**
   * Matches the characters that could disguise a name on the page: control characters, and Unicode
   * characters that change the direction of text. {@link #render} replaces them.
   */
  private static final Pattern MISLEADING =
      Pattern.compile(
          "[\\p{Cc}&&[^\\r\\n\\t]]|[\\u061C\\u200E\\u200F\\u202A-\\u202E\\u2066-\\u2069]");

  private Html() {}

  /**
   * The {@code render} method of a class that the template engine jte has generated from a
   * template.
   */
  interface Template<T> {
    void render(HtmlTemplateOutput out, HtmlInterceptor interceptor, T model);
  }

  @SuppressWarnings("NullAway") // jte accepts null as the HtmlInterceptor
  static <T> String render(Template<T> template, T model) {
    StringOutput out = new StringOutput();
    template.render(new OwaspHtmlTemplateOutput(out), null, model);
    return MISLEADING.matcher(out.toString()).replaceAll("\uFFFD");
  }

  static boolean exists(String resource) {
    return Html.class.getResource(RESOURCES + resource) != null;
  }

  static String read(String resource) {
    return Resources.text(Html.class, RESOURCES + resource);
  }
}
