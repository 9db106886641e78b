package org.outboxconnect.diagnosis.internal.rules;

import static org.outboxconnect.contract.internal.TerminalText.shellWord;
import static org.outboxconnect.diagnosis.internal.rules.Action.text;
import static org.outboxconnect.diagnosis.internal.rules.Condition.EVENTS_PARKED;
import static org.outboxconnect.diagnosis.internal.rules.Condition.EVENTS_QUARANTINED;
import static org.outboxconnect.diagnosis.internal.rules.Condition.POSSIBLE_GAP;
import static org.outboxconnect.diagnosis.internal.rules.Condition.PUBLISH_ERRORS;
import static org.outboxconnect.diagnosis.internal.rules.OutboxRules.events;
import static org.outboxconnect.diagnosis.internal.rules.OutboxRules.time;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.schema.internal.OutboxProblem;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/** Diagnoses the events of an outbox that its relay has parked, quarantined, failed on or lost. */
record EventRules(RelayStatus status, Thresholds limits, Commands commands) {

  /** How long the relay's last failure to publish is reported as a finding. */
  private static final Duration RECENT = Duration.ofMinutes(5);

  /**
   * How the publish error starts with which a relay reports that it has parked an invalid event.
   */
  private static final String PARKED = "Parked event [";

  /** Matches the publish error of an event on which Kafka, an SMT or a converter has failed. */
  private static final Pattern REFUSED = Pattern.compile(" event \\[[^]]*] for topic \\[");

  List<Diagnosis> diagnoses() {
    return Stream.of(parked(), topic().or(this::errors), quarantined(), gap())
        .flatMap(Optional::stream)
        .toList();
  }

  Optional<Diagnosis> parked() {
    RelayStatus.Parked parked = status.parked();
    if (parked.count() == 0) {
      return Optional.empty();
    }
    Duration age = Objects.requireNonNullElse(status.maxEventAge(), Duration.ZERO);
    Severity severity = new Delay(age, false).severity(limits).atLeast(Severity.WARNING);
    String count = events(parked.count(), parked.estimated());
    String cause =
        parked.oldestId().isEmpty()
            ? "Some events are not being published, and later events of their aggregates may wait behind them: the relay parked "
                + count
            : "Event %s is not being published, and later events of its aggregate may wait behind it: the relay parked it (%s; %s parked in all)"
                .formatted(parked.oldestId(), parked.reason(), count);
    return Optional.of(new Diagnosis(EVENTS_PARKED, severity, cause + details(), repairs(parked)));
  }

  /**
   * Quotes the relay's latest error if that is about an event, because it has the topic and the
   * cause, such as a limit. It contains neither the key nor the payload.
   */
  private String details() {
    String error = status.errors().last();
    boolean isAboutEvent = error.startsWith(PARKED) || REFUSED.matcher(error).find();
    return isAboutEvent ? ". The relay's latest report: " + new Hinted(error, "").problem() : "";
  }

  /**
   * Returns the steps that an operator should take for the oldest parked event. Its ID is empty if
   * the outbox's status was read with a database role that may not see event IDs.
   */
  private List<Action> repairs(RelayStatus.Parked parked) {
    Action list = commands.forOutbox("List all parked events with ", "parked list", status);
    if (parked.oldestId().isEmpty()) {
      return List.of(list, text("Fix the cause, then retry or discard them"));
    }
    String id = shellWord(parked.oldestId());
    // Kafka's refusals of a record name the record, a timestamp or a topic. Any other exception
    // comes from an SMT or a converter.
    boolean isInChain =
        parked.reason().matches("chain-failure|(?!\\w*(Record|Timestamp|Topic))[A-Z].*");
    String discard =
        isInChain
            ? "If the service of an SMT or a converter is down, discard nothing, because the relay retries by itself. Otherwise you can discard the event, so that it is never published: "
            : "Or discard it, so that it is never published: ";
    return List.of(
        commands.forOutbox("Fix the cause, then retry the event: ", "parked retry " + id, status),
        commands.forOutbox(discard, "parked discard " + id, status),
        list);
  }

  /**
   * Diagnoses events that the relay holds because it cannot write to their topic.
   *
   * <p>An unwritable topic is one of the problems that an outbox's status can show. The monitor
   * reports the other problems as findings of the kind {@code NEEDS_REPAIR}. If the connector has
   * also failed or is missing, the monitor treats the {@code NEEDS_REPAIR} finding as the cause.
   * That would be wrong for an unwritable topic, which does not make a connector fail or disappear.
   * This method therefore uses the kind {@code PUBLISH_ERRORS}.
   */
  private Optional<Diagnosis> topic() {
    OutboxProblem problem =
        new OutboxProblem(
            Objects.toString(status.problemCode(), ""), Objects.toString(status.problem(), ""));
    return Diagnosis.of(
            PUBLISH_ERRORS,
            new Hinted(problem.text(), "").problem(),
            commands.remedy("To deliver them, ", problem, status))
        .when(problem.isAboutTopic());
  }

  /** Diagnoses a recent publish error. The report of a parked event has a finding of its own. */
  private Optional<Diagnosis> errors() {
    Duration age = Objects.requireNonNullElse(status.errors().age(), RECENT);
    boolean hasNoRelay =
        status.isPolling() && status.instances().isEmpty() && commands.connector() == null;
    return Diagnosis.of(
            PUBLISH_ERRORS,
            "Events may be delayed: the relay failed to publish %s ago (%s)"
                .formatted(time(age), status.errors().last()),
            hasNoRelay
                ? text(DelayRules.START_A_RELAY)
                : commands.request(
                    "Check the relay's log, and under Connect the task's trace", "GET", "/status"),
            text(
                "Check that the brokers are reachable, and that the topic exists and accepts the relay's records"))
        .when(age.compareTo(RECENT) < 0 && !status.errors().last().startsWith(PARKED));
  }

  Optional<Diagnosis> quarantined() {
    return Diagnosis.of(
            EVENTS_QUARANTINED,
            "Consumers are missing %s: OutboxGuard quarantined them as invalid"
                .formatted(events(status.quarantined())),
            commands.forOutbox(
                "With the brokers in OUTBOXCTL_BOOTSTRAP_SERVER, list them with the rules that they violate: ",
                "quarantine list",
                status),
            commands.forOutbox(
                "Fix the writer or the guard's settings, then: ", "quarantine retry --all", status),
            call(
                "If you republish them yourself, acknowledge them as " + housekeeper(),
                "outbox_clear_quarantine",
                ""))
        .when(status.quarantined() > 0);
  }

  private Optional<Diagnosis> gap() {
    return Diagnosis.of(
            POSSIBLE_GAP,
            "Events may have been lost: " + status.possibleGap(),
            text("Compare the topics with the restored or promoted database"),
            text(
                "Find out which events are missing, and write them again (docs/operations/slot-recovery.md#what-can-still-be-lost)"),
            call("Then acknowledge the gap as " + housekeeper(), "outbox_clear_gap", ""))
        .when(status.possibleGap() != null);
  }

  private String housekeeper() {
    return "a member of outbox_housekeeper" + status.roleSuffix();
  }

  /** Creates a call of an SQL function whose last argument is the outbox. */
  private Action call(String purpose, String function, String arguments) {
    String table = status.table().replace("'", "''");
    return new Action.Sql(
        purpose + ": ",
        "SELECT %s.%s(%s'%s')".formatted(status.home(), function, arguments, table));
  }
}
