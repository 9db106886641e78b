package org.outboxconnect.simulation;

/** A possible gap. If its start is unknown, that is 0, and it ends when it was noted. */
record Gap(long sinceMicros, long untilMicros, long notedMicros) {

  /** Whether the transaction was open at some time in the period. */
  boolean covers(MemoryServer.Commit commit) {
    return commit.beginMicros() <= untilMicros && commit.micros() >= sinceMicros;
  }
}
