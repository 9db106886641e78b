package org.outboxconnect.monitor.internal.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.diagnosis.internal.status.ServerBuilder.NOW;

import com.microsoft.playwright.options.ColorScheme;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.Statuses;
import org.outboxconnect.monitor.internal.config.MonitorConfig;
import org.outboxconnect.monitor.internal.http.MonitorServer;
import org.outboxconnect.monitor.internal.http.Servers;
import org.outboxconnect.testing.RequiredTool;

/** The status page in a real browser that runs no script; pictures lie in target/screenshots. */
@Tag("extended")
@RequiredTool("chromium")
class StatusPageIT {

  private static final int DESKTOP = 1280;
  private static final int PHONE = 360;

  /** WCAG 2.2, level AA: text, and what is drawn. */
  private static final double TEXT_CONTRAST = 4.5;

  private static final double GRAPHICS_CONTRAST = 3;

  private static Chromium chromium;

  private MonitorStatus status = Statuses.eventful();
  private final MonitorServer server =
      Servers.start(
          new MonitorConfig.Listen("127.0.0.1", 0),
          () -> status,
          () -> true,
          new PrometheusRegistry(),
          () -> NOW);

  /** What can be shown. */
  enum Scene {
    EVENTFUL,
    HEALTHY,
    STALLED,
    UNKNOWN,
    HOSTILE,
    RUNBOOK;

    MonitorStatus status() {
      return switch (this) {
        case EVENTFUL -> Statuses.eventful();
        case HEALTHY -> Scenes.healthy();
        case STALLED, RUNBOOK -> Scenes.stalled();
        case UNKNOWN -> Scenes.unknown();
        case HOSTILE -> Statuses.hostile();
      };
    }
  }

  /** How it is looked at. */
  record View(Scene scene, ColorScheme scheme, int width) {

    @Override
    public String toString() {
      return Stream.of(scene.name(), scheme.name(), width == PHONE ? "phone" : "desktop")
          .map(String::toLowerCase)
          .collect(Collectors.joining("-"));
    }
  }

  /** The scheme decides the contrasts and the width decides the layout, independently. */
  static Stream<View> views() {
    return Stream.of(Scene.values())
        .flatMap(scene ->
            Stream.of(
                new View(scene, ColorScheme.LIGHT, DESKTOP),
                new View(scene, ColorScheme.DARK, PHONE)));
  }

  /** Each scene once, and the fullest in both ways. */
  static List<View> mainViews() {
    return List.of(
        new View(Scene.EVENTFUL, ColorScheme.LIGHT, DESKTOP),
        new View(Scene.EVENTFUL, ColorScheme.DARK, PHONE),
        new View(Scene.HEALTHY, ColorScheme.LIGHT, DESKTOP),
        new View(Scene.STALLED, ColorScheme.DARK, PHONE),
        new View(Scene.UNKNOWN, ColorScheme.LIGHT, DESKTOP),
        new View(Scene.HOSTILE, ColorScheme.DARK, PHONE),
        new View(Scene.RUNBOOK, ColorScheme.DARK, PHONE));
  }

  @BeforeAll
  static void launch() {
    chromium = new Chromium();
  }

  @AfterAll
  static void quit() {
    if (chromium != null) {
      chromium.close();
    }
  }

  @AfterEach
  void close() {
    server.close();
  }

  @ParameterizedTest
  @MethodSource("views")
  @Tag("soak")
  void should_be_readable_in_every_view(View view) {
    should_be_readable(view);
  }

  @ParameterizedTest
  @MethodSource("mainViews")
  void should_be_readable(View view) {
    status = view.scene().status();
    try (Tab tab = chromium.open(server.port(), view.scheme(), view.width())) {
      if (view.scene() == Scene.RUNBOOK) {
        tab.follow(".finding a");
      }
      tab.picture(view.toString());

      assertThat(tab.complaints()).as("complaints of the browser").isEmpty();
      assertThat(tab.number("document.documentElement.scrollWidth"))
          .as("width without scrolling")
          .isLessThanOrEqualTo(view.width());
      assertThat(tab.contrasts(".spark-line, .spark-forecast, .spark-now, .icon", "stroke"))
          .allSatisfy(
              (what, contrast) -> assertThat(contrast).isGreaterThanOrEqualTo(GRAPHICS_CONTRAST));
      assertThat(tab.contrasts(Tab.TEXTS, "color"))
          .isNotEmpty()
          .allSatisfy(
              (what, contrast) -> assertThat(contrast).isGreaterThanOrEqualTo(TEXT_CONTRAST));
    }
  }

  @Test
  void should_notice_a_contrast_that_is_too_low() {
    try (Tab tab = chromium.open(server.port(), ColorScheme.LIGHT, DESKTOP)) {
      tab.evaluate("document.querySelector('h1').setAttribute('class', 'faint')");
      tab.evaluate(
          "{const sheet = new CSSStyleSheet(); sheet.replaceSync('.faint { color: #bbb }');"
              + " document.adoptedStyleSheets = [sheet]}");

      assertThat(tab.contrasts("h1", "color").values())
          .singleElement()
          .satisfies(contrast -> assertThat(contrast).isLessThan(TEXT_CONTRAST));
    }
  }

  @ParameterizedTest
  @EnumSource(names = "RUNBOOK", mode = EnumSource.Mode.EXCLUDE)
  void should_be_sound(Scene scene) {
    status = scene.status();
    try (Tab tab = chromium.open(server.port(), ColorScheme.LIGHT, DESKTOP)) {
      assertThat(tab.number("document.scripts.length")).isZero();
      assertThat(
              tab.number(
                  "[...document.querySelectorAll('*')].filter(e =>"
                      + " [...e.attributes].some(a => a.name.startsWith('on') || a.name == 'style')).length"))
          .isZero();
      assertThat(tab.texts("[...document.querySelectorAll('[id]')].map(e => e.id)"))
          .doesNotHaveDuplicates();
      assertThat(tab.texts("[document.documentElement.lang]")).containsExactly("en");
      assertThat(tab.number("document.querySelectorAll('h1').length")).isEqualTo(1);
      assertThat(tab.texts("[...document.querySelectorAll('h1, h2, h3, h4')].map(e => e.tagName)"))
          .satisfies(StatusPageIT::skipNoLevel);
    }
  }

  private static void skipNoLevel(List<? extends String> headings) {
    int above = 0;
    for (String heading : headings) {
      int level = heading.charAt(1) - '0';
      assertThat(level).as("level after h%d", above).isLessThanOrEqualTo(above + 1);
      above = level;
    }
  }

  @Test
  void should_show_every_slot_and_tell_severities_in_words() {
    try (Tab tab = chromium.open(server.port(), ColorScheme.DARK, PHONE)) {
      assertThat(tab.texts(visible(".slot .name")))
          .containsExactlyInAnyOrderElementsOf(
              status.slots().stream().map(slot -> slot.assessment().slot()).toList());
      assertThat(tab.texts(visible(".slot .badge .word")))
          .contains("Critical", "Warning", "Info", "Unknown", "OK");
      assertThat(tab.texts(visible(".slot .spark + figcaption"))).isNotEmpty();
    }
  }

  private static String visible(String selector) {
    return "[...document.querySelectorAll('%s')].filter(e => e.checkVisibility() && e.offsetHeight > 0).map(e => e.textContent)"
        .formatted(selector);
  }

  @Test
  void should_let_no_script_run_even_if_there_were_one() {
    try (Tab tab = chromium.openWithScripts(server.port())) {
      tab.evaluate(
          "{const s = document.createElement('script'); s.textContent = 'window.broken = 1';"
              + " document.body.append(s)}");

      assertThat(tab.texts("[typeof window.broken]")).containsExactly("undefined");
      assertThat(tab.complaints())
          .anySatisfy(said -> assertThat(said).contains("Content Security Policy"));
    }
  }
}
