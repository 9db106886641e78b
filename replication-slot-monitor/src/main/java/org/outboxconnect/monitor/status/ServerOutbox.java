package org.outboxconnect.monitor.status;

import org.outboxconnect.monitor.verdict.Severity;
import org.outboxconnect.monitor.watch.OutboxWatch;

/**
 * One outbox as outputs show it.
 *
 * @param server name of its configured server
 * @param outbox its status
 * @param stale whether the poll is so old that all of this may be wrong by now
 */
public record ServerOutbox(String server, OutboxStatus outbox, boolean stale) {

  /** Its table with the schema; unique in its server. */
  public String name() {
    OutboxWatch watch = outbox.sample().watch();
    return "%s.%s".formatted(watch.schema(), watch.table());
  }

  /** How much it matters how long its events wait. */
  public Severity severity() {
    return outbox.lateness().severity();
  }
}
