package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator.ReplaceUnderscores;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.testing.ReferencePage;

/** Compares the committed reference page with the code, or writes it when asked to. */
@DisplayNameGeneration(ReplaceUnderscores.class)
class ReferencePagesTest {

  private static final String COMMAND =
      "mvn test -pl connect-plugin -am -Dtest=ReferencePagesTest"
          + " -Dsurefire.failIfNoSpecifiedTests=false -Doutbox.regenerate=true";

  private static final ReferencePage PAGE =
      new ReferencePage(
          PollingOutboxSource.class,
          "Source connector",
          PollingOutboxSource.OVERVIEW_DOC,
          PollingConfig.CONFIG_DEF);

  static List<ReferencePage> pages() {
    return List.of(
        PAGE,
        new ReferencePage(
            OutboxCdcSource.class,
            "Source connector",
            OutboxCdcSource.OVERVIEW_DOC,
            new OutboxCdcSource().config(),
            "Other keys are passed to Debezium. A key that looks like a misspelling of a known one is refused."));
  }

  @ParameterizedTest
  @MethodSource("pages")
  void should_equal_the_committed_page(ReferencePage page) {
    assertThat(page.file())
        .as("write it again with: %s", COMMAND)
        .exists()
        .content()
        .isEqualTo(page.markdown());
  }
}
