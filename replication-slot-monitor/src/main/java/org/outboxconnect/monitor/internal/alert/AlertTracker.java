package org.outboxconnect.monitor.internal.alert;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.status.Finding;

/**
 * Decides which messages to send to one webhook. It uses no thread, no network and no clock other
 * than the timestamps of the polls. Not thread-safe.
 */
final class AlertTracker {

  private final Severity minimum;
  private final Duration repeatInterval;
  private final Map<AlertKey, Alert> alerts = new LinkedHashMap<>();

  /**
   * Creates a tracker that ignores findings whose severity is below {@code minimum}. Findings with
   * the severity OK are always ignored.
   */
  AlertTracker(Severity minimum, Duration repeatInterval) {
    this.minimum = minimum.atLeast(Severity.INFO);
    this.repeatInterval = repeatInterval;
  }

  /** The messages to send after a poll of a server, in the order in which the alerts began. */
  List<AlertMessage> see(PollResult pollResult) {
    Map<AlertKey, Finding> found =
        pollResult.findings().stream()
            .filter(finding -> finding.severity().compareTo(minimum) >= 0)
            .collect(
                Collectors.toMap(
                    AlertKey::of, finding -> finding, (worst, other) -> worst, LinkedHashMap::new));
    found.forEach((key, finding) ->
        alerts.computeIfAbsent(key, _ -> new Alert(finding, pollResult.at(), repeatInterval)));
    List<AlertMessage> messages = new ArrayList<>();
    alerts.forEach((key, alert) -> {
      Finding seen = found.get(key);
      if (seen != null) {
        alert.see(seen, pollResult.at()).ifPresent(messages::add);
      } else if (pollResult.covers(key)) {
        alert.seeNothing(pollResult.at()).ifPresent(messages::add);
      } else {
        alert.passTime(pollResult.at()).ifPresent(messages::add);
      }
    });
    alerts.values().removeIf(Alert::isOver);
    return messages;
  }

  /** The number of alerts that have fired and are not resolved. */
  int firing() {
    return (int) alerts.values().stream().filter(Alert::isFiring).count();
  }
}
