package org.outboxconnect.diagnosis.internal.status;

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
    return subject().fullName();
  }

  /** The subject of the findings about this outbox. */
  public Subject subject() {
    return Subject.of(server, outbox.sample().watch());
  }
}
