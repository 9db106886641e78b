package org.outboxconnect.monitor.verdict;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.outboxconnect.monitor.sample.OutboxSample;
import org.outboxconnect.monitor.watch.OutboxWatch;

/**
 * Suppresses the finding about late events for one poll after parked events were released, which
 * means that the relay may retry them. A parked event is already old when it is released, so the
 * relay gets one poll to publish it.
 */
public final class ReleasedEvents {

  private final Map<OutboxWatch, Long> parkedWhileOnTime = new HashMap<>();

  /** Starts without a previous poll. */
  public ReleasedEvents() {}

  /**
   * Returns the diagnoses, omitting the one about late events if the previous poll found no late
   * events and the number of parked events has fallen since. Call this method once for each poll of
   * an outbox.
   */
  public List<Diagnosis> without(OutboxSample outbox, List<Diagnosis> diagnoses) {
    Predicate<Diagnosis> late = each -> each.kind() == FindingKind.OLDEST_UNPUBLISHED_TOO_OLD;
    long parked = outbox.progress().map(status -> status.parked().count()).orElse(0L);
    Long before =
        parkedWhileOnTime.put(outbox.watch(), diagnoses.stream().anyMatch(late) ? 0 : parked);
    return before != null && parked < before
        ? diagnoses.stream().filter(late.negate()).toList()
        : diagnoses;
  }
}
