package org.outboxconnect.simulation;

import static org.outboxconnect.simulation.Ledger.require;

/** Checks that writers start to store safety copies when the manual says so. */
record CopyCheck(MemoryServer server, Ledger ledger) {

  /** Call it for each transient event or message that a writer leaves to the slot. */
  void written(Event event, long nowMicros, boolean isCopied) {
    Tables tables = server.tables();
    if (tables.copyAfter == CopyAfter.NEVER || tables.heartbeatTimeline == 0) {
      require(!isCopied, "%s is copied although copying is off", event);
      return;
    }
    boolean hasReport = tables.acknowledgedMicros != 0;
    long silence = nowMicros - (hasReport ? tables.acknowledgedMicros : tables.enabledMicros);
    long limit = tables.copyAfter.micros;
    String setting = tables.copyAfter.text;
    if (isCopied) {
      require(
          silence >= limit - MemoryCopies.CACHE_MICROS,
          "%s is copied too early for %s",
          event,
          setting);
      return;
    }
    require(silence < limit, "%s has no copy after a silence of %s", event, setting);
    // This does not rely on the times that the relay has reported.
    long waited = nowMicros - ledger.oldestCommitOnlyInSlot().orElse(nowMicros);
    require(!hasReport || waited < limit, "%s has no copy behind a delay of %s", event, setting);
  }
}
