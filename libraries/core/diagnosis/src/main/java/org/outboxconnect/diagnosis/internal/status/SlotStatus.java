package org.outboxconnect.diagnosis.internal.status;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.history.SlotPoint;
import org.outboxconnect.diagnosis.internal.rules.SlotAssessment;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;

/**
 * One slot as the monitor shows it, for example on its status page.
 *
 * @param server name of the configured server that reported it
 * @param look the result of the monitor's poll that this status comes from
 * @param assessment what the monitor has concluded about the slot from that poll
 * @param trend the slot's measurements of the last half hour, such as its retained WAL, oldest
 *     first; empty if the slot does not exist
 * @param stale whether the poll is too old to rely on
 */
public record SlotStatus(
    String server, Look look, SlotAssessment assessment, List<SlotPoint> trend, boolean stale) {

  /** Copies the trend. */
  public SlotStatus {
    trend = List.copyOf(trend);
  }

  /** The slot's database, if the slot was seen from another database of its server; else null. */
  public @Nullable String otherDatabase() {
    SlotSample sample = assessment.sample();
    return sample != null && sample.identity().inOtherDatabase()
        ? sample.identity().database()
        : null;
  }
}
