package org.outboxconnect.diagnosis.internal.history;

import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;

/**
 * Detects that a connector's offset in Kafka Connect is beyond the server's end of WAL.
 *
 * <p>Comparing the two values of one poll would cause false alarms. A poll first reads the end of
 * WAL, and then reads the offset. Between the two reads, the server can write more WAL, and a
 * healthy connector can advance into that new WAL. The check therefore compares the current end of
 * WAL with the offset of the previous poll, which was read earlier. An offset that is lower than in
 * the previous poll has been reset. The check then forgets that an earlier offset was beyond the
 * end of WAL.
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
