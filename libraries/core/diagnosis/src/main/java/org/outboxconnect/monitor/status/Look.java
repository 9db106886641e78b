package org.outboxconnect.monitor.status;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.outboxconnect.monitor.history.SlotPoint;
import org.outboxconnect.monitor.sample.ServerSample;
import org.outboxconnect.monitor.verdict.Commands;
import org.outboxconnect.monitor.verdict.SlotAssessment;

/**
 * The result of one successful poll, with its assessments. Immutable.
 *
 * @param sample what was found; only the slots that are to be shown
 * @param slots the assessment of each slot, including missing ones
 * @param trends how each slot moved over the last half hour, oldest first, by its name
 * @param outboxes the status of each outbox of the database
 * @param writtenBytes WAL written while the monitor was polling; resets when the monitor restarts
 * @param took how long the poll took
 * @param commands formats the commands that findings recommend, with the address of the polled
 *     database
 */
public record Look(
    ServerSample sample,
    List<SlotAssessment> slots,
    Map<String, List<SlotPoint>> trends,
    List<OutboxStatus> outboxes,
    long writtenBytes,
    Duration took,
    Commands commands) {

  /** Copies the collections. */
  public Look {
    slots = List.copyOf(slots);
    trends = Map.copyOf(trends);
    outboxes = List.copyOf(outboxes);
  }

  /** Creates the result for a database whose address is unknown. */
  public Look(
      ServerSample sample,
      List<SlotAssessment> slots,
      Map<String, List<SlotPoint>> trends,
      List<OutboxStatus> outboxes,
      long writtenBytes,
      Duration took) {
    this(sample, slots, trends, outboxes, writtenBytes, took, Commands.UNKNOWN);
  }

  /** The time of the poll, by the monitor's clock. */
  public Instant at() {
    return sample.takenAt();
  }
}
