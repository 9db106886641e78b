package org.outboxconnect.diagnosis.internal.forecast;

/** A limit that eventually invalidates or removes a slot, or stops its server. */
public enum Limit {
  /** {@code max_slot_wal_keep_size}: the slot is invalidated. */
  SLOT_KEEP_SIZE,
  /** The size of the disk volume that holds the WAL: the server stops when the volume is full. */
  WAL_VOLUME,
  /** {@code idle_replication_slot_timeout}: the slot is invalidated at the next checkpoint. */
  IDLE_TIMEOUT,
  /** A cloud provider's policy that drops inactive slots. */
  PROVIDER_RULE
}
