package org.outboxconnect.diagnosis.internal.rules;

import static org.outboxconnect.diagnosis.internal.rules.Action.text;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/**
 * Explains why the events of an outbox are late.
 *
 * <p>An event is <i>parked</i> if the relay could not send it and has set it aside. An event is
 * <i>held</i> if the relay keeps it back, for example behind a parked event or until its topic is
 * available.
 *
 * @param delay how late the events are
 * @param severity the severity of that delay
 */
record DelayRules(Duration delay, Severity severity, Commands commands) {

  static final String START_A_RELAY =
      "Start the application that relays the outbox, outboxctl relay, or the connector; if it is running, read its log";

  /**
   * Diagnoses an outbox that is registered for polling, but has no running relay. This needs its
   * own rule, because while no events are written, the missing relay causes no delay.
   */
  static Optional<Diagnosis> noRelay(RelayStatus status) {
    return Diagnosis.of(
            Condition.NO_RELAY,
            "Events are not being published: no relay is polling the outbox",
            START_A_RELAY,
            "A relay that replaces a killed one first waits for that one's lease to expire")
        .when(status.isPolling() && status.instances().isEmpty());
  }

  /** Attributes the delay to a fault of the outbox's slot. */
  Diagnosis behindSlot(Judgement slot) {
    return late(slot.reason(), slot.advice());
  }

  /** Attributes the delay to a backlog that the connector is still sending. */
  Diagnosis behindBacklog(RelayStatus status) {
    return late(
        "the connector is sending a backlog from the table",
        List.of(
            commands.forOutbox(
                "Let it finish, as long as the pending rows fall: ", "status", status),
            text("If they do not fall, check the brokers and the worker's log")));
  }

  /** Attributes the delay to the connector, for the given reason. */
  Diagnosis behindConnector(String reason) {
    return late(
        reason,
        List.of(
            commands.request("Read the connector's state", "GET", "/status"),
            commands.request("If it is PAUSED or STOPPED, resume it", "PUT", "/resume"),
            commands.restart(
                "Otherwise fix the cause in its trace, the brokers or the worker's log, then restart it")));
  }

  /**
   * Attributes the delay to a cause that the outbox's status shows, such as parked or held events.
   * The result is empty if the status shows no cause.
   */
  Optional<Diagnosis> explainedBy(RelayStatus status) {
    if (status.parked().count() > 0) {
      return Optional.of(behindParked(status));
    } else if (status.holdsEvents()) {
      return Optional.of(
          late(
              "they are held (%s)".formatted(status.problemCode()),
              List.of(
                  commands.forOutbox(
                      "Read why, because a restart does not release them: ", "status", status))));
    } else if (status.hasStalledSlot()) {
      return Optional.of(
          late(
              "the slot does not deliver (slot_stalled), and they are not being sent from the table",
              List.of(
                  commands.forOutbox(
                      "Remove the obstacle that the problem names: ", "status", status),
                  commands.request("Check that the connector is running", "GET", "/status"))));
    } else if (status.isPolling() && commands.connector() == null) {
      return Optional.of(behindPolling(status));
    }
    return Optional.empty();
  }

  /**
   * Diagnoses late events of an outbox that has parked events. The late events may just be waiting
   * behind a parked event, or the relay may have stalled too. The delay does not show which is the
   * case, so the advice covers both.
   */
  private Diagnosis behindParked(RelayStatus status) {
    String id = status.parked().oldestId();
    return late(
        "they may be waiting behind " + (id.isEmpty() ? "a parked event" : "parked event " + id),
        List.of(
            commands.forOutbox(
                "First retry or discard the parked events, which a restart does not release: ",
                "parked list",
                status),
            text("If events still wait after that, read the connector's state in Kafka Connect")));
  }

  /**
   * Diagnoses late events of a polled outbox that has no known connector. Its relay may run inside
   * an application.
   */
  private Diagnosis behindPolling(RelayStatus status) {
    if (status.instances().isEmpty()) {
      return late("no relay is polling the outbox", Action.texts(START_A_RELAY));
    }
    return late(
        "it is polled by " + String.join(", ", status.instanceNames()),
        Action.texts(
            "Check that those instances still run, because a killed one stays listed for a while",
            "Read their logs, and check that the brokers run and accept their topics"));
  }

  private Diagnosis late(String reason, List<Action> actions) {
    return new Diagnosis(
        Condition.OLDEST_UNPUBLISHED_TOO_OLD,
        severity,
        "Events have not been published for up to %s: %s"
            .formatted(OutboxRules.time(delay), reason),
        actions);
  }
}
