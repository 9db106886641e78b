package org.outboxconnect.smt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.util.Map;
import java.util.ServiceLoader;
import java.util.stream.Stream;
import org.apache.kafka.common.Configurable;
import org.apache.kafka.common.metrics.Monitorable;
import org.apache.kafka.connect.transforms.Transformation;
import org.apache.kafka.connect.transforms.predicates.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.testing.ReferencePage;

/** Compares the committed reference pages with the code, or writes them when asked to. */
class ReferencePagesTest {

  private static final String COMMAND =
      "mvn test -pl smt-extensions -am -Dtest=ReferencePagesTest"
          + " -Dsurefire.failIfNoSpecifiedTests=false -Doutbox.regenerate=true";

  static Stream<ReferencePage> pages() {
    ReferencePage guard =
        new ReferencePage(
            OutboxGuard.class,
            "Transformation",
            OutboxGuard.OVERVIEW_DOC,
            ReferenceExamples.guard(),
            new OutboxGuard<>().config());
    return Stream.of(
        guard.sharingKeysOf(OutboxHeaders.class, new OutboxHeaders<>().config()),
        new ReferencePage(
            OutboxHeaders.class,
            "Transformation",
            OutboxHeaders.OVERVIEW_DOC,
            ReferenceExamples.headers(),
            new OutboxHeaders<>().config()),
        new ReferencePage(
            OutboxRecord.class,
            "Transformation",
            OutboxRecord.OVERVIEW_DOC,
            ReferenceExamples.RECORD,
            new OutboxRecord<>().config()),
        new ReferencePage(
            IsOutboxInsert.class,
            "Predicate",
            IsOutboxInsert.OVERVIEW_DOC,
            ReferenceExamples.PREDICATE,
            new IsOutboxInsert<>().config()));
  }

  @ParameterizedTest
  @MethodSource("pages")
  void should_equal_the_committed_page(ReferencePage page) {
    assertThat(page.file())
        .as("page of %s; write it again with: %s", page.plugin().getSimpleName(), COMMAND)
        .exists()
        .content()
        .isEqualTo(page.markdown());
  }

  @ParameterizedTest
  @MethodSource("pages")
  void should_show_settings_that_the_plugin_accepts(ReferencePage page) throws Exception {
    Configurable plugin = (Configurable) page.plugin().getConstructor().newInstance();
    Map<String, String> settings = ReferenceExamples.settings(page.example(), page.plugin());

    assertThatCode(() -> plugin.configure(settings)).doesNotThrowAnyException();
  }

  @Test
  void should_have_a_page_for_every_plugin() {
    Stream<String> plugins = Stream.concat(plugins(Transformation.class), plugins(Predicate.class));

    assertThat(pages().map(page -> page.plugin().getName()))
        .containsExactlyInAnyOrderElementsOf(plugins.toList());
  }

  @ParameterizedTest
  @MethodSource("pages")
  void should_name_every_counter_and_tag_of_the_plugin(ReferencePage page) throws Exception {
    assumeThat(page.plugin()).isNotIn(IsOutboxInsert.class, OutboxRecord.class); // no counters
    try (ShownMetrics metrics = new ShownMetrics()) {
      metrics.of((Monitorable) page.plugin().getConstructor().newInstance());

      assertThat(metrics.counts()).isNotEmpty();
      for (String counter : metrics.counts().keySet()) {
        for (String word : counter.split("[ =]", -1)) {
          assertThat(page.overview()).contains("`" + word + "`");
        }
      }
    }
  }

  private static <T> Stream<String> plugins(Class<T> type) {
    return ServiceLoader.load(type).stream()
        .map(provider -> provider.type().getName())
        .filter(name -> name.startsWith("org.outboxconnect.smt."));
  }
}
