package org.outboxconnect.monitor.history;

import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.sample.ConnectSample;
import org.outboxconnect.monitor.sample.Lsn;
import org.outboxconnect.monitor.sample.ServerSample;
import org.outboxconnect.monitor.sample.SlotSample;

/**
 * Compares Connect's offset with the end of WAL. The offset is read after the server's position and
 * can have passed it by then, so the offset of the previous poll has to be beyond it too.
 */
final class OffsetCheck {

  private @Nullable Lsn previous;
  private @Nullable Instant lastBeyondWal;

  void add(ServerSample sample, SlotSample slot) {
    ConnectSample connector = sample.connectors().get(slot.name());
    Lsn offset = connector == null ? null : connector.committed();
    if (offset == null || sample.isStandby()) {
      return;
    }
    if (previous != null && offset.compareTo(previous) < 0) {
      lastBeyondWal = null;
    } else if (previous != null && previous.compareTo(sample.position().head()) > 0) {
      lastBeyondWal = sample.takenAt();
    }
    previous = offset;
  }

  Optional<Instant> lastBeyondWal() {
    return Optional.ofNullable(lastBeyondWal);
  }
}
