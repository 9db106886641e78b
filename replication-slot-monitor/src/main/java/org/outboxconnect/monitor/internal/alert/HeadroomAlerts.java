package org.outboxconnect.monitor.internal.alert;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.outboxconnect.diagnosis.internal.forecast.Forecast;
import org.outboxconnect.diagnosis.internal.rules.Action;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.rules.Diagnosis;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.WalStatus;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.diagnosis.internal.status.Human;
import org.outboxconnect.diagnosis.internal.status.SlotStatus;
import org.outboxconnect.diagnosis.internal.status.Subject;

/**
 * Raises the three alerts about a slot's headroom, which is the WAL that can still be written
 * before the slot is invalidated or the disk is full. The first alert reports that the slot already
 * retains too much WAL. The second reports that the headroom will soon run out. The third reports
 * that the headroom is too small for a one-hour outage of the slot's reader.
 *
 * <p>The project's Prometheus alerting rules define the same alerts. This class fires an alert once
 * its condition has lasted for as long as the corresponding Prometheus rule requires. The findings
 * of these alerts are not added to the monitor's status, so they change neither the metrics nor the
 * exit code of the monitor's {@code check} command. Not thread-safe.
 */
final class HeadroomAlerts {

  private enum Rule {
    UNRESERVED(Condition.SLOT_UNRESERVED, Severity.CRITICAL, 0),
    EXHAUSTION_CRITICAL(Condition.SLOT_EXHAUSTION, Severity.CRITICAL, 5),
    EXHAUSTION_WARNING(Condition.SLOT_EXHAUSTION, Severity.WARNING, 15),
    TOO_SMALL(Condition.SLOT_TOO_SMALL, Severity.WARNING, 30);

    final Condition kind;
    final Severity severity;
    final Duration delay;

    Rule(Condition kind, Severity severity, int minutes) {
      this.kind = kind;
      this.severity = severity;
      this.delay = Duration.ofMinutes(minutes);
    }
  }

  private record Key(String slot, Rule rule) {}

  private final Thresholds limits;
  private final Map<String, Map<Key, Instant>> startsByServer = new HashMap<>();

  HeadroomAlerts(Thresholds limits) {
    this.limits = limits;
  }

  /** Returns the poll's result with the headroom findings of its server's slots added. */
  PollResult addTo(PollResult poll, List<SlotStatus> slots) {
    if (!poll.polled()) {
      return poll;
    }
    Map<Key, Instant> previous = startsByServer.getOrDefault(poll.server(), Map.of());
    Map<Key, Instant> starts = new HashMap<>();
    List<Finding> findings = new ArrayList<>(poll.findings());
    for (SlotStatus slot : slots) {
      for (Rule rule : Rule.values()) {
        if (slot.server().equals(poll.server()) && holds(rule, slot)) {
          Key key = new Key(slot.assessment().slot(), rule);
          Instant start = previous.getOrDefault(key, poll.at());
          starts.put(key, start);
          if (!poll.at().isBefore(start.plus(rule.delay))) {
            findings.add(finding(rule, slot));
          }
        }
      }
    }
    startsByServer.put(poll.server(), starts);
    findings.sort(Comparator.comparing(Finding::severity).reversed());
    return new PollResult(poll.at(), poll.server(), true, findings);
  }

  private boolean holds(Rule rule, SlotStatus slot) {
    SlotSample sample = slot.assessment().sample();
    Forecast forecast = slot.assessment().forecast();
    if (sample == null || forecast == null || sample.isLost()) {
      return false;
    }
    return switch (rule) {
      case UNRESERVED -> sample.wal().status() == WalStatus.UNRESERVED;
      case EXHAUSTION_CRITICAL -> forecast.endsWithin(limits.exhaustionCritical());
      case EXHAUSTION_WARNING -> forecast.endsWithin(limits.exhaustionWarning());
      case TOO_SMALL -> forecast.batchExceedsRoom();
    };
  }

  private static Finding finding(Rule rule, SlotStatus slot) {
    Forecast forecast = Objects.requireNonNull(slot.assessment().forecast());
    String cause =
        switch (rule) {
          case UNRESERVED ->
              "The next checkpoint can invalidate the slot: it retains more WAL than max_slot_wal_keep_size allows";
          case EXHAUSTION_CRITICAL, EXHAUSTION_WARNING ->
              "The slot will be invalidated or fill the disk in about %s: it is not catching up"
                  .formatted(
                      Human.seconds(Objects.requireNonNull(forecast.timeToExhaustionSeconds())));
          case TOO_SMALL ->
              "The slot would not survive a one-hour outage of its reader: the busiest hour of the last day wrote more WAL than its headroom";
        };
    return new Finding(
        new Subject(slot.server(), Subject.Type.SLOT, "", slot.assessment().slot()),
        new Diagnosis(rule.kind, rule.severity, cause, actions(slot)),
        slot,
        null);
  }

  private static List<Action> actions(SlotStatus slot) {
    Stream<Action> spill =
        slot.look().sample().spillable(slot.assessment().slot()).stream()
            .map(slot.look().commands()::spill);
    return Stream.concat(
            Action.texts(
                "Raise max_slot_wal_keep_size to what the disk can hold, or add disk space",
                "If the slot's reader is stopped or behind, start or repair it")
                .stream(),
            spill)
        .toList();
  }
}
