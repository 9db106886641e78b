package org.outboxconnect.operations.internal.replay;

import static java.util.Objects.requireNonNullElse;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Terminal;
import org.outboxconnect.storeadmin.internal.Replays.Run;
import org.outboxconnect.storeadmin.internal.Replays.Target;

/** The options of {@code outboxctl replay} that both sources of events understand. */
record Request(
    Mode mode,
    Selection selection,
    @Nullable String consumer,
    @Nullable String followUps,
    @Nullable Integer rate,
    @Nullable String topicPattern,
    boolean isNotCompacted) {

  static final String PUBLISH = "publish";

  /** The values of {@code --follow-ups}. */
  static final List<String> ANSWERS = List.of(PUBLISH, "drop");

  enum Mode {
    /** Starts or resumes the command's replay, unless it has completed. */
    ONCE,
    /** Resumes the command's replay if it is unfinished, and otherwise starts a new one. */
    AGAIN,
    RESUME,
    CANCEL
  }

  boolean isAgain() {
    return mode == Mode.AGAIN;
  }

  boolean isAboutUnfinished() {
    return mode == Mode.RESUME || mode == Mode.CANCEL;
  }

  int rateOr(int otherwise) {
    return requireNonNullElse(rate, otherwise);
  }

  /**
   * Returns the consumer of a new replay, if any. Without {@code --follow-ups}, it asks, because
   * only the operator knows whether the consumer's first run has published its follow-up events.
   */
  @Nullable Target target(Terminal terminal) {
    if (consumer == null) {
      return null;
    }
    String answer = followUps == null && terminal.interactive() ? ask(terminal) : followUps;
    if (answer == null || !ANSWERS.contains(answer)) {
      throw CommandException.usage(
          "Consumer [%s] may write follow-up events, which other services would apply once more"
              .formatted(consumer),
          "add --follow-ups drop if it has already published them, or --follow-ups publish if it has not, or writes none");
    }
    return new Target(consumer, answer);
  }

  private String ask(Terminal terminal) {
    terminal
        .err()
        .printf(
            "Consumer [%s] may write follow-up events, which other services would apply once more.%n"
                + "Drop them if it has already published them. Publish or drop them? [publish/drop] ",
            consumer)
        .flush();
    try {
      return requireNonNullElse(terminal.in().readLine(), "").strip();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Whether {@code --follow-ups} differs from the answer of an earlier run of the command. */
  boolean contradicts(Run earlier) {
    return followUps != null && !followUps.equals(requireNonNullElse(earlier.followUps(), PUBLISH));
  }

  /** Refuses to take an earlier run with another answer for this command's own. */
  void requireAnswerOf(Run earlier, String remedy) {
    if (contradicts(earlier)) {
      throw CommandException.refused(
          "Replay %s of the same events has --follow-ups %s, and has sent %d of them"
              .formatted(
                  earlier.id(), requireNonNullElse(earlier.followUps(), PUBLISH), earlier.sent()),
          "keep that answer. To let the consumer apply all events once more, " + remedy);
    }
  }

  /** Prints the number of events of each event type. */
  static void showTypes(Output output, Map<String, Long> counts) {
    record EventType(String eventType, long events) {}
    output.table(
        "event_types",
        counts.entrySet().stream()
            .map(each -> new EventType(each.getKey(), each.getValue()))
            .toList());
  }

  /** Adds the warnings that every replay needs. */
  static void warn(Plan plan, @Nullable Target target) {
    if (target != null) {
      plan.warn(
          "Consumer [%s] will apply the events again, repeat their side effects, and %s its follow-up events."
              .formatted(target.consumer(), requireNonNullElse(target.followUps(), PUBLISH)));
    }
    plan.warn(
        "A consumer that has no inbox, or has pruned these IDs, will repeat its side effects, such"
            + " as payments and emails.");
    plan.warn("The events arrive after newer events of their aggregates.");
  }
}
