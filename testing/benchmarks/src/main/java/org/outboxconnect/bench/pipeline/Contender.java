package org.outboxconnect.bench.pipeline;

import java.util.Locale;

/** The relays that the pipeline benchmark compares. */
public enum Contender {
  OURS,
  DEBEZIUM,
  BARE,
  EXACTLY_ONCE,
  PLAIN_PATH,
  /** Tuned for latency, so its drain is not reported. */
  LIVE_DEBEZIUM,
  /** Measured only at a steady rate. */
  ONE_TABLE,
  /** Ours, in a database that keeps held events. */
  HELD,
  /** The newest release in {@code testing/compatibility/releases.txt}, on servers of its own. */
  RELEASED;

  /** The name of one of its figures, for example {@code bare_p50_ms}. */
  String key(String figure) {
    return label() + "_" + figure;
  }

  /** Whether it reads the table after its slot was dropped. */
  boolean survivesLostSlot() {
    return this == OURS || this == EXACTLY_ONCE || this == PLAIN_PATH;
  }

  String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
