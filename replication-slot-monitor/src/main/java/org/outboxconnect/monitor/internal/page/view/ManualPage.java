package org.outboxconnect.monitor.internal.page.view;

import java.net.URI;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A page of the manual, which is bundled in the monitor's jar as a Markdown file and served as
 * HTML. The URL {@code /docs/a/b.md} serves the repository's file {@code docs/a/b.md} or, if that
 * is not bundled, its file {@code a/b.md}.
 *
 * @param file the file's path in this project's source repository
 */
public record ManualPage(String file) {

  private static final String FOLDER = "manual/";
  private static final String DOCS = "docs/";

  /**
   * Matches the path of a page. The pattern allows no dot before the extension, so a path cannot
   * use {@code ..} to leave the folder of the bundled pages.
   */
  private static final Pattern PATH = Pattern.compile("[\\w-]+(/[\\w-]+){0,8}\\.md");

  /** The page for a path below {@code /docs/}, or null if there is none. */
  public static @Nullable ManualPage find(String path) {
    ManualPage page = bundled(DOCS + path);
    return page != null || path.startsWith(DOCS) ? page : bundled(path);
  }

  private static @Nullable ManualPage bundled(String file) {
    return PATH.matcher(file).matches() && Html.exists(FOLDER + file) ? new ManualPage(file) : null;
  }

  /** The complete HTML document. */
  public String render() {
    return Html.render(JtemanualGenerated::render, this);
  }

  String body() {
    return Markdown.toHtml(Html.read(FOLDER + file), this);
  }

  /** The relative URL of the status page. */
  String root() {
    return "../".repeat(url().split("/", -1).length - 1);
  }

  private String url() {
    return file.startsWith(DOCS) ? file : DOCS + file;
  }

  /** The path in the repository that a relative link points to. */
  String resolve(String link) {
    return URI.create(file).resolve(link).getPath();
  }

  /** The relative URL of another file of the repository, or null if it is not bundled. */
  @Nullable String linkTo(String other) {
    ManualPage page = bundled(other);
    return page == null ? null : root() + page.url();
  }
}
