package org.outboxconnect.connect.internal.cdc;

import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.hold.Parking;
import org.outboxconnect.connect.internal.cdc.pending.Run;
import org.outboxconnect.connect.internal.cdc.pending.UnsettledRows;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.smt.internal.plugin.PluginCounters;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state that a CDC task keeps when it reconnects: what it has sent, its metrics, and what it
 * has logged. This state outlives each {@link Session}, which lasts for only one connection to the
 * slot.
 */
final class Progress {

  private static final Logger LOG = LoggerFactory.getLogger(Progress.class);

  final UnsettledRows unsettled = new UnsettledRows();
  final Run run = new Run();

  final PluginCounters counters = new PluginCounters();
  final LongAdder sessions =
      counters.counter("sessions-opened-total", "Times that the task connected or reconnected");
  final Parking.Counters parking =
      new Parking.Counters(
          counters.counter(
              "events-held-total", "Events that were held because they could not be sent"),
          counters.counter("events-released-total", "Held events that were published and deleted"),
          counters.counter("events-parked-total", "Times that a held event was parked"));
  final LongAdder gapCount =
      counters.counter("possible-gaps-total", "Possible gaps that the task has found");

  /**
   * The position of the last record handed to the task's send queue, the {@code SendGate}. The task
   * waits for Kafka to acknowledge that record before it reconnects. At the start of a new session,
   * this is therefore the position of a record that Kafka has acknowledged. Only {@link
   * OneTableSession} needs it.
   */
  Position sent = Position.NONE;

  /** Whether the task has stood by on this server, and has not begun to read since. */
  boolean isTakingOver;

  private @Nullable Problem streamFault;
  private List<String> warnings = List.of();
  private List<String> gaps = List.of();

  /**
   * Logs the warnings and possible gaps that a database check has found, except those that the
   * previous check had found too. A <i>possible gap</i> is a sign that some events may never reach
   * Kafka, for example because a restore has undone their commits.
   */
  synchronized void report(Findings findings) {
    for (String warning : findings.warnings()) {
      if (!warnings.contains(warning)) {
        LOG.warn("{}", warning);
      }
    }
    for (String gap : findings.gaps()) {
      if (!gaps.contains(gap)) {
        gapCount.increment();
        LOG.warn("Possible gap in {}. See docs/operations/slot-recovery.md", gap);
      }
    }
    Problem fault = findings.streamFault();
    if (fault != null && !fault.equals(streamFault)) {
      LOG.warn(
          "Reading the events from the table, because the slot cannot be streamed. {}",
          fault.text());
    }
    streamFault = fault;
    warnings = findings.warnings();
    gaps = findings.gaps();
  }
}
