package org.outboxconnect.diagnosis.internal.status;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.outboxconnect.diagnosis.internal.history.SlotPoint;
import org.outboxconnect.diagnosis.internal.rules.Commands;
import org.outboxconnect.diagnosis.internal.rules.SlotAssessment;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;

/**
 * The result of one successful poll of a server by the monitor. It contains the data that was read,
 * and what the monitor has concluded about each slot and outbox. Immutable.
 *
 * @param sample the data that the poll has read, without the slots that the monitor is configured
 *     to ignore
 * @param slots the assessment of each slot, including the expected slots that do not exist
 * @param trends each slot's measurements of the last half hour, such as its retained WAL. The key
 *     is the slot's name, and each list begins with the oldest measurement.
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

  /** The time of the poll, by the monitor's clock. */
  public Instant at() {
    return sample.takenAt();
  }
}
