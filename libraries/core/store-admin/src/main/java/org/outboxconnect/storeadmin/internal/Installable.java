package org.outboxconnect.storeadmin.internal;

import java.util.Optional;

/** An outbox or an inbox, as something that can be created and removed. */
public interface Installable {

  /** Whether any version is installed completely. */
  boolean isInstalled();

  /**
   * Returns the change that creates or upgrades this outbox or inbox; empty if it is current. The
   * change also resumes an installation that was interrupted.
   */
  Optional<Change> installation();

  /**
   * Returns a script that installs this outbox or inbox. The script is meant for the store's own
   * command-line client, such as {@code mysql} or {@code mongosh}. In the default implementation,
   * it has only the steps that are still missing.
   */
  default String script() {
    return installation().map(Change::script).orElse("");
  }

  /**
   * Returns the change that removes this outbox or inbox with all its data; empty if nothing of it
   * exists. The PostgreSQL implementation throws instead. On PostgreSQL, the slots and roles have
   * to be removed too, and only {@code outboxctl uninstall} does that.
   */
  Optional<Change> removal();

  /** The number of events or dead letters that a removal would lose. */
  long undelivered();

  /**
   * A change that has not been made yet.
   *
   * @param description what the change does, as an imperative sentence without a full stop
   * @param script the change as a script for the store's own client
   */
  record Change(String description, String script, Runnable action) {}
}
