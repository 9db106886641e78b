package org.outboxconnect.connect.internal.cdc;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import org.outboxconnect.smt.internal.plugin.PluginCounters;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a task keeps across its sessions: acknowledgements, metrics, and what it has logged. */
final class Progress {

  private static final Logger LOG = LoggerFactory.getLogger(Progress.class);

  /** Filled by the producer's thread. */
  final Queue<Flag> acknowledged = new ConcurrentLinkedQueue<>();

  final PluginCounters counters = new PluginCounters();
  final LongAdder sessions =
      counters.counter("sessions-opened-total", "Times that streaming started or reconnected");
  final LongAdder fallbackRows =
      counters.counter("fallback-rows-total", "Fallback rows that were published and deleted");
  private final LongAdder gapCount =
      counters.counter("possible-gaps-total", "Possible gaps that outbox_status has shown");

  private List<String> warnings = List.of();
  private List<String> gaps = List.of();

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
