package org.outboxconnect.bench.relay;

/** The kinds of backlog. */
public enum Shape {
  /** Each transaction writes one event and one business row. */
  SINGLE,
  /** Each transaction writes a hundred events, and nothing else. */
  BATCHED,
  /** As {@link #SINGLE}, after the slot was dropped. Only our CDC relay can drain that. */
  LOST_SLOT
}
