package org.outboxconnect.diagnosis.internal.rules;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;

/**
 * Keeps the monitor from reporting late events just because parked events were released. To
 * <i>release</i> a parked event means to hand it back to the relay for a retry. The event has grown
 * old while it was parked, so it would count as late as soon as it is released. This class
 * therefore suppresses the finding about late events in the monitor's first poll after the release.
 * The relay then has until the following poll to publish the event.
 */
public final class ReleasedEvents {

  private final Map<OutboxWatch, Long> parkedWhileOnTime = new HashMap<>();

  /** Creates an instance that has not seen any poll yet. */
  public ReleasedEvents() {}

  /**
   * Returns the diagnoses that should be reported. The diagnosis about late events is omitted if
   * the previous poll found no late events, and the number of parked events has fallen since that
   * poll. Call this method once for each poll of an outbox.
   */
  public List<Diagnosis> without(OutboxSample outbox, List<Diagnosis> diagnoses) {
    Predicate<Diagnosis> late = each -> each.kind() == Condition.OLDEST_UNPUBLISHED_TOO_OLD;
    long parked = outbox.progress().map(status -> status.parked().count()).orElse(0L);
    Long before =
        parkedWhileOnTime.put(outbox.watch(), diagnoses.stream().anyMatch(late) ? 0 : parked);
    return before != null && parked < before
        ? diagnoses.stream().filter(late.negate()).toList()
        : diagnoses;
  }
}
