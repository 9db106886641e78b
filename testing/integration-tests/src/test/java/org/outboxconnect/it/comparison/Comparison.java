package org.outboxconnect.it.comparison;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.EmbeddedStackBuilder;

/**
 * Runs the situations of one test class on servers of its own, and requires that no fault hurts
 * more than with plain Debezium. Both sides have their default timers. The class's part of the
 * table is written to {@code target/<class>.md}.
 */
final class Comparison implements BeforeAllCallback, AfterAllCallback {

  private static final Duration RESUMPTION = Duration.ofMinutes(1);

  private final Servers servers = new Servers();
  private final List<Result> results = new ArrayList<>();
  private final UnaryOperator<EmbeddedStackBuilder> brokers;
  private final Duration furtherDelay;
  private String testClass;

  /**
   * @param furtherDelay how much longer than with Debezium a healthy event may wait
   */
  Comparison(UnaryOperator<EmbeddedStackBuilder> brokers, Duration furtherDelay) {
    this.brokers = brokers;
    this.furtherDelay = furtherDelay;
  }

  @Override
  public void beforeAll(ExtensionContext context) throws Exception {
    testClass = context.getRequiredTestClass().getSimpleName();
    servers.start(brokers.apply(EmbeddedStack.builder()));
  }

  @Override
  public void afterAll(ExtensionContext context) {
    servers.close();
  }

  void run(Situation situation) throws Exception {
    try (Trial trial = new Trial(servers, situation)) {
      Result result = trial.run();
      Trial.log(result.toString());
      results.add(result);
      Files.writeString(Path.of("target", testClass + ".md"), Result.table(results));
      requireNoWorse(result.ours(), result.debezium(), trial.softly());
    } finally {
      // The logs explain the figures, also of a test that has passed.
      servers.copyLogsTo(Path.of("target", "stack-logs", testClass));
    }
  }

  Result lastResult() {
    return results.getLast();
  }

  private void requireNoWorse(Outcome ours, Outcome debezium, SoftAssertions softly) {
    softly.assertThat(ours.lost()).as("lost events").isZero();
    softly
        .assertThat(ours.commands())
        .as("commands")
        .hasSizeLessThanOrEqualTo(debezium.commands().size());
    softly
        .assertThat(ours.healthyDelay())
        .as("longest delay of the healthy topic")
        .isLessThanOrEqualTo(debezium.healthyDelay().plus(furtherDelay));
    if (ours.healthyPartitionsDelay().isPresent()) {
      softly
          .assertThat(ours.healthyPartitionsDelay().orElseThrow())
          .as("longest delay of the affected topic's healthy partitions")
          .isLessThanOrEqualTo(debezium.healthyPartitionsDelay().orElseThrow().plus(furtherDelay));
    }
    softly.assertThat(ours.disorder()).as("order of first deliveries").isEmpty();
    softly.assertThat(ours.resumedAfter()).as("time to resume").isLessThanOrEqualTo(RESUMPTION);
    softly.assertAll();
  }
}
