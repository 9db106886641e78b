package org.outboxconnect.monitor.history;

import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.sample.ConnectSample;
import org.outboxconnect.monitor.sample.Lsn;
import org.outboxconnect.monitor.sample.ServerSample;
import org.outboxconnect.monitor.sample.SlotSample;

/**
 * Detects that a connector's offset in Kafka Connect is beyond the server's end of WAL. Each poll
 * first reads the end of WAL and then reads the offset. Between the two reads, a healthy connector
 * can advance beyond the position that was read. The check therefore requires that the offset of
 * the previous poll is also beyond the current end of WAL.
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
