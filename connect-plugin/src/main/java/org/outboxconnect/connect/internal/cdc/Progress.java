package org.outboxconnect.connect.internal.cdc;

import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import org.outboxconnect.smt.internal.plugin.PluginCounters;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a task keeps across its sessions: acknowledgements, metrics, and what it has logged. */
final class Progress {

  private static final Logger LOG = LoggerFactory.getLogger(Progress.class);
  private static final int MAX_LOGGED_STAYS = 1_000;

  /** Filled by the producer's thread. */
  final Queue<Flag> acknowledged = new ConcurrentLinkedQueue<>();

  final PluginCounters counters = new PluginCounters();
  final LongAdder sessions =
      counters.counter("sessions-opened-total", "Times that streaming started or reconnected");
  final LongAdder fallbackRows =
      counters.counter("fallback-rows-total", "Fallback rows that were published and deleted");
  final LongAdder held =
      counters.counter(
          "events-held-total", "Events that were stored because they could not be sent");
  final LongAdder released =
      counters.counter("events-released-total", "Held events that were published and deleted");
  final LongAdder unspilled =
      counters.counter("events-unspilled-total", "Spilled events that were read and deleted");
  private final LongAdder parked =
      counters.counter("events-parked-total", "Times that a held event was parked");
  private final LongAdder gapCount =
      counters.counter("possible-gaps-total", "Possible gaps that outbox_status has shown");

  private final Set<String> stays = new HashSet<>();

  /** Of the last record that the gate got, which is acknowledged when a session begins. */
  Position sent = Position.NONE;

  private List<String> warnings = List.of();
  private List<String> gaps = List.of();

  /** Logs the first event that stays for each cause and topic. For the task's thread. */
  void reportStay(String event, String topic, Triage.Stay stay) {
    boolean isParked = stay.reason() != null;
    parked.add(isParked ? 1 : 0);
    if (!stay.explanation().isEmpty()
        && stays.size() < MAX_LOGGED_STAYS
        && stays.add(stay.state() + stay.reason() + topic)) {
      LOG.warn(
          "{} event [{}] for topic [{}]: {} Further such events are only counted",
          isParked ? "Parked" : "Holding",
          event,
          topic,
          stay.explanation());
    }
  }

  /** Logs each finding once while it lasts. */
  synchronized void report(Findings findings) {
    for (String warning : findings.warnings) {
      if (!warnings.contains(warning)) {
        LOG.warn("{}", warning);
      }
    }
    for (String gap : findings.gaps) {
      if (!gaps.contains(gap)) {
        gapCount.increment();
        LOG.warn("Possible gap in {}. See docs/operations/slot-recovery.md", gap);
      }
    }
    warnings = findings.warnings;
    gaps = findings.gaps;
  }
}
