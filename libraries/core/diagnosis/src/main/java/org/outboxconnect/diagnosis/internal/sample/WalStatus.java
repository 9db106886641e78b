package org.outboxconnect.diagnosis.internal.sample;

import java.util.Locale;

/**
 * The server's {@code wal_status} of a slot. The status does not show the slot's <i>headroom</i>,
 * which is how much more WAL can be written before the slot is lost. For example, a stalled slot
 * can go from {@code EXTENDED} to {@code LOST} between two polls of the monitor.
 */
public enum WalStatus {
  /** The slot's WAL is within {@code max_wal_size}. This says nothing about its headroom. */
  RESERVED,
  /** The slot's WAL exceeds {@code max_wal_size}, and is kept because of the slot. */
  EXTENDED,
  /** The next checkpoint removes WAL that the slot needs. */
  UNRESERVED,
  /** The slot can't be used any more. */
  LOST;

  /** The value as the server writes it. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Parses a value of {@code wal_status}. */
  public static WalStatus of(String label) {
    return valueOf(label.toUpperCase(Locale.ROOT));
  }
}
