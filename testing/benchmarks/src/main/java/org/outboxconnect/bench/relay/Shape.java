package org.outboxconnect.bench.relay;

/** The kinds of backlog. */
public enum Shape {
  /** Each transaction writes one event and one business row. */
  SINGLE,
  /** Each transaction writes a hundred events, and nothing else. */
  BATCHED,
  /** As {@link #SINGLE}, after the slot was dropped. Only our CDC relay can drain that. */
  LOST_SLOT,
  /** Each transaction writes one event with a nested payload, and two business rows. */
  STRUCTURED,
  /** As {@link #BATCHED}, with a round trip of 2 ms between the worker and PostgreSQL. */
  DISTANT,
  /** As {@link #BATCHED}, with rows that our relay marks instead of deleting them. */
  RETAINED,
  /** As {@link #BATCHED}, with payloads of 100 kB, and so few that they come through the slot. */
  LARGE_PAYLOAD;

  /** Returns the number of events that stands for a backlog of the normal payloads. */
  public int events(int backlog) {
    return this == LARGE_PAYLOAD ? Math.max(1, backlog / 200 * 3) : backlog;
  }
}
