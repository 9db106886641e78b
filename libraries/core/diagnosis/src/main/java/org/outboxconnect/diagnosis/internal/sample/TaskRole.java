package org.outboxconnect.diagnosis.internal.sample;

import java.util.Locale;

/**
 * The role of a task of {@code OutboxCdcSource} that runs two tasks. Kafka Connect reports both as
 * running. Each task shows its role in the name of the connection on which it competes for the
 * reader's lock.
 */
public enum TaskRole {
  /** The task holds the lock, and sends the events. */
  READER,
  /** The task waits for the lock. */
  STANDBY;

  /** The length at which PostgreSQL cuts an {@code application_name}. */
  private static final int MAX_NAME_LENGTH = 63;

  /** The role in lower case. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** The {@code application_name} of a task with this role, as PostgreSQL shows it. */
  String connectionName(int task, String slot) {
    String name = "outbox-" + label() + " " + task + " " + slot;
    return name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH));
  }
}
