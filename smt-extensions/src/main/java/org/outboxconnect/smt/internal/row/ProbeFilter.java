package org.outboxconnect.smt.internal.row;

import java.util.concurrent.atomic.LongAdder;
import org.outboxconnect.records.internal.row.Column;
import org.outboxconnect.smt.internal.plugin.PluginCounters;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes probes, so that an SMT can drop them. A probe is a test row that {@code
 * OutboxCdcSource} inserts with the SQL function {@code outbox_cdc_probe}. That connector drops its
 * probes itself, but some probes can still be in the slot when an operator replaces the connector
 * with Debezium's {@code PostgresConnector}. Thread-safe.
 */
public final class ProbeFilter {

  private static final Logger LOG = LoggerFactory.getLogger(ProbeFilter.class);

  private final LongAdder dropped;

  /** Creates the filter, and adds a counter of dropped probes to {@code counters}. */
  public ProbeFilter(PluginCounters counters) {
    dropped =
        counters.counter("probes-dropped-total", "Probes of OutboxCdcSource that were dropped");
  }

  /**
   * Returns true if the row is a probe, which the caller must drop. Each probe is counted and
   * logged.
   */
  public boolean drops(CapturedRow row) {
    if (!isProbe(row)) {
      return false;
    }
    dropped.increment();
    LOG.info("Dropped {}, which is a probe of OutboxCdcSource", row);
    return true;
  }

  /**
   * Whether the row is a probe. The aggregate type and the event type do not prove that, because a
   * real event that was written with an earlier release may have the same two types. This method
   * therefore also requires a probe's empty payload and numeric aggregate ID.
   */
  private static boolean isProbe(CapturedRow row) {
    return "outbox-probe".equals(row.textIfAny(Column.AGGREGATE_TYPE))
        && "org.outboxconnect.Probe".equals(row.textIfAny(Column.EVENT_TYPE))
        && "{}".equals(row.textIfAny(Column.PAYLOAD))
        && String.valueOf(row.textIfAny(Column.AGGREGATE_ID)).matches("[0-9]+");
  }
}
