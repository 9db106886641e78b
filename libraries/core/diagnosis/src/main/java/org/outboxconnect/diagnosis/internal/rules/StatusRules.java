package org.outboxconnect.diagnosis.internal.rules;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.RelayStatus;

/**
 * The monitor's rules that need only the status of one outbox, and neither its slots nor any
 * history. {@code outboxctl} and the Spring Boot starter apply them to the status that they have
 * read on their own connection. This class is not part of the public API.
 */
public final class StatusRules {

  private final RelayStatus status;
  private final EventRules events;

  /** Prepares to diagnose an outbox at the default thresholds. */
  public StatusRules(RelayStatus status) {
    this.status = status;
    this.events = new EventRules(status, Thresholds.DEFAULTS, Commands.UNKNOWN);
  }

  /** Returns everything that these rules find. */
  public List<Diagnosis> all() {
    return Stream.of(noRelay(), late(null), parked(), events.errors(), quarantined())
        .flatMap(Optional::stream)
        .toList();
  }

  /** Diagnoses an outbox that is registered for polling, but has no running relay. */
  public Optional<Diagnosis> noRelay() {
    return DelayRules.noRelay(status);
  }

  /**
   * Diagnoses a relay that is behind. The result is empty if the outbox's status already reports a
   * problem. That problem is the cause of any delay, and is reported instead of the delay.
   *
   * @param limit the longest delay that is not reported; null to use the default threshold
   */
  public Optional<Diagnosis> late(@Nullable Duration limit) {
    Duration time = status.relayDelay();
    if (time == null || status.problemCode() != null) {
      return Optional.empty();
    }
    // Debezium's PostgresConnector confirms WAL only when the worker flushes its offsets, so its
    // delay looks longer than it is. That connector does not register in outbox_registry, so the
    // status lists its kind of relay as "unknown". The default threshold therefore allows a longer
    // delay for an "unknown" relay.
    Severity byDefault =
        new Delay(time, status.relay().equals("unknown")).severity(Thresholds.DEFAULTS);
    boolean isLate = limit == null ? byDefault != Severity.OK : time.compareTo(limit) > 0;
    if (!isLate) {
      return Optional.empty();
    }
    DelayRules rules = new DelayRules(time, byDefault.atLeast(Severity.WARNING), Commands.UNKNOWN);
    return rules
        .explainedBy(status)
        .or(
            () ->
                Optional.of(rules.behindConnector("the connector is paused, blocked or too slow")));
  }

  /** Diagnoses parked events, which the relay could not send and has set aside in the database. */
  public Optional<Diagnosis> parked() {
    return events.parked();
  }

  /** Diagnoses quarantined events, which are invalid and were diverted to a separate topic. */
  public Optional<Diagnosis> quarantined() {
    return events.quarantined();
  }

  /**
   * Describes the relay's last publish error, if that error may be the reason why events are
   * waiting. That is the case if the oldest waiting event was written before the error occurred. If
   * the relay's delay is unknown, any recent error is described.
   */
  public Optional<Diagnosis> blockingError() {
    Duration age = status.errors().age();
    Duration waited = status.relayDelay();
    if (waited == null) {
      return events.errors();
    }
    return age != null && age.compareTo(waited) < 0
        ? Optional.of(events.lastError(age))
        : Optional.empty();
  }
}
