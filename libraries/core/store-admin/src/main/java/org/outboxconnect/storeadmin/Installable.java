package org.outboxconnect.storeadmin;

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
   * Returns the installation as a script for the store's own client. By default it has only the
   * steps that are missing.
   */
  default String script() {
    return installation().map(Change::script).orElse("");
  }

  /**
   * Returns the change that removes this outbox or inbox with all its data; empty if nothing of it
   * exists. The PostgreSQL implementation refuses, because only {@code outboxctl uninstall} also
   * removes slots and roles.
   */
  Optional<Change> removal();

  /** The number of events or dead letters that a removal would lose. */
  long undelivered();

  /**
   * A change that has not been made yet.
   *
   * @param description what it does, as an imperative without a full stop
   * @param script the change as a script for the store's own client
   */
  record Change(String description, String script, Runnable action) {}
}
