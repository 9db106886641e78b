package org.outboxconnect.operations.internal.undelivered;

import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.storeadmin.internal.PendingEvents.Pending;
import org.outboxconnect.storeadmin.internal.PendingEvents.State;
import picocli.CommandLine.Option;

/**
 * The command-line options that select parked events by reason, topic and aggregate type. Each
 * option corresponds to a column in the output of {@code parked list --group}.
 */
final class CauseFilter {

  @Option(
      names = "--reason",
      paramLabel = "REASON",
      description =
          "Only events that are parked for this reason. topic_missing and topic_denied select those that wait for a topic.")
  private @Nullable String reason;

  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      description = "Only events that are listed with this topic.")
  private @Nullable String topic;

  @Option(
      names = "--aggregate-type",
      paramLabel = "TYPE",
      description = "Only events of this aggregate type.")
  private @Nullable String aggregateType;

  private final Set<String> reasons = new TreeSet<>();
  private boolean hasMatched;
  private boolean hasUnknownTopic;

  boolean isEmpty() {
    return reason == null && topic == null && aggregateType == null;
  }

  boolean selects(Pending event) {
    boolean isStopped = event.isParked() || event.state() == State.AWAITS_TOPIC;
    boolean hasReason =
        reason == null ? event.isParked() : isStopped && reason.equals(event.reason());
    boolean matches = hasReason && hasDestination(event);
    hasUnknownTopic |= hasReason && topic != null && topicOf(event) == null;
    hasMatched |= matches;
    if (isStopped) {
      reasons.add(event.reason());
    }
    return matches;
  }

  boolean hasDestination(Pending event) {
    return (topic == null || topic.equals(topicOf(event)))
        && (aggregateType == null || aggregateType.equals(event.aggregateType()));
  }

  /**
   * Tells the user if the options may have selected fewer events than intended. Call this method
   * after {@link #selects} has seen all events.
   *
   * <p>The option {@code --topic} skips an event if the relay has not recorded the event's topic.
   * If an event was skipped for that reason, this method warns. It throws instead if, in addition,
   * no event has matched.
   *
   * <p>This method also warns if some events are parked or wait for a topic, but the options match
   * none of them.
   *
   * @return whether an event was skipped because its topic is unknown
   */
  boolean reportUnknownTopics(Plan plan) {
    String problem = "--topic skips parked events whose topic the relay has not recorded";
    if (hasUnknownTopic && !hasMatched) {
      throw CommandException.refused(problem, "use --aggregate-type");
    } else if (hasUnknownTopic) {
      plan.warn(problem + ".");
    } else if (!hasMatched && !reasons.isEmpty()) {
      plan.warn(
          "No event matches the filters, although some have the reasons %s. [Hint: see parked list --group]"
              .formatted(reasons));
    }
    return hasUnknownTopic;
  }

  static @Nullable String topicOf(Pending event) {
    return ParkedCommand.Row.topicOf(event.topic(), event.aggregateType());
  }
}
