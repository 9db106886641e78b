package org.outboxconnect.storeadmin;

import java.util.Optional;

/** An outbox or an inbox, as something that can be created and removed. */
public interface Installable {

  /** Whether any version is installed completely. */
  boolean isInstalled();

  /** What creates or upgrades it; empty if it is current. It resumes an interrupted change. */
  Optional<Change> installation();

  /**
   * The installation for the store's own client. By default it has only the steps that are missing.
   */
  default String script() {
    return installation().map(Change::script).orElse("");
  }

  /**
   * What removes it with all its data; empty if nothing of it exists. PostgreSQL refuses, because
   * only {@code outboxctl uninstall} also removes slots and roles.
   */
  Optional<Change> removal();

  /** The number of events or dead letters that a removal would lose. */
  long undelivered();

  /**
   * A change that has not been made yet.
   *
   * @param description an imperative without a full stop
   * @param script the same for the store's own client
   */
  record Change(String description, String script, Runnable action) {}
}
