package org.outboxconnect.diagnosis.internal.status;

import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;

/**
 * One outbox as the monitor shows it, for example on its status page.
 *
 * @param server name of its configured server
 * @param outbox its status
 * @param stale whether the server's last successful poll is too old to rely on
 */
public record ServerOutbox(String server, OutboxStatus outbox, boolean stale) {

  /** The outbox's table name with its schema, which is unique for the configured server. */
  public String name() {
    OutboxWatch watch = outbox.sample().watch();
    return "%s.%s".formatted(watch.schema(), watch.table());
  }
}
