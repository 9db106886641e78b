package org.outboxconnect.diagnosis.internal.watch;

import org.jspecify.annotations.Nullable;

/**
 * One outbox in the database that the monitor is connected to.
 *
 * @param schema the schema of the outbox table, without quotes
 * @param table the name of the outbox table, without quotes
 * @param mode how the events are written and relayed
 * @param slot the slot from which the events are read; null if a relay polls the table
 * @param publication the publication that the slot's connector reads; null if the monitor should
 *     not check a publication
 */
public record OutboxWatch(
    String schema,
    String table,
    OutboxMode mode,
    @Nullable String slot,
    @Nullable String publication) {

  /** Checks that a polled outbox has no slot name, and that every other outbox has a slot name. */
  public OutboxWatch {
    if ((mode == OutboxMode.POLLING) != (slot == null)) {
      throw new IllegalArgumentException(
          "Expected the name of a slot unless mode is POLLING, found mode %s and slot [%s]"
              .formatted(mode, slot));
    }
  }
}
