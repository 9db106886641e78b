package org.outboxconnect.diagnosis.internal.history;

import static java.util.Objects.requireNonNullElse;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Lsn;

/**
 * The part of a {@link ServerHistory} that is saved so that it survives a monitor restart. It takes
 * about 12 kB, plus 70 bytes per slot. For each slot, it saves only the confirmed LSN and the
 * restart LSN, each with the time of its last change, and the time since which the slot has been
 * inactive.
 *
 * <p>The monitor does not observe a slot while the monitor is down. But if the slot still has the
 * saved LSNs when the monitor starts again, the LSNs have not moved in the meantime, and the slot
 * was not used. The saved times are then still correct.
 */
record SavedHistory(Continuity server, MinutePositions minutes, Map<String, TrackedValues> slots) {

  private static final int MAX_SLOTS = 10_000;

  void write(DataOutputStream out) throws IOException {
    writeLong(out, server.systemIdentifier());
    Integer timeline = server.timeline();
    writeLong(out, timeline == null ? null : timeline.longValue());
    out.writeLong(server.head().bytes());
    out.writeLong(minutes.oldest().orElse(Instant.EPOCH).toEpochMilli());
    long[] positions = minutes.positions();
    out.writeInt(positions.length);
    for (long position : positions) {
      out.writeLong(position);
    }
    out.writeInt(slots.size());
    for (Map.Entry<String, TrackedValues> slot : slots.entrySet()) {
      out.writeUTF(slot.getKey());
      writeChange(out, slot.getValue().confirmed);
      writeChange(out, slot.getValue().restart);
      LastChange<Boolean> active = slot.getValue().active;
      Instant inactiveSince = Boolean.FALSE.equals(active.value()) ? active.since() : null;
      writeLong(out, inactiveSince == null ? null : inactiveSince.toEpochMilli());
    }
  }

  private static void writeChange(DataOutputStream out, LastChange<Lsn> change) throws IOException {
    Lsn value = change.value();
    writeLong(out, value == null ? null : value.bytes());
    out.writeLong(requireNonNullElse(change.since(), Instant.EPOCH).toEpochMilli());
  }

  private static void writeLong(DataOutputStream out, @Nullable Long value) throws IOException {
    out.writeBoolean(value != null);
    out.writeLong(value == null ? 0 : value);
  }

  static SavedHistory read(DataInputStream in) throws IOException {
    Long system = readLong(in);
    Long timeline = readLong(in);
    Continuity server =
        new Continuity(
            system, timeline == null ? null : Math.toIntExact(timeline), new Lsn(in.readLong()));
    Instant oldest = Instant.ofEpochMilli(in.readLong());
    long[] positions = new long[bounded(in.readInt(), MinutePositions.MINUTES + 1)];
    for (int index = 0; index < positions.length; index++) {
      positions[index] = in.readLong();
    }
    MinutePositions minutes = new MinutePositions();
    minutes.restore(oldest, positions);
    return new SavedHistory(server, minutes, readMarks(in));
  }

  private static Map<String, TrackedValues> readMarks(DataInputStream in) throws IOException {
    Map<String, TrackedValues> slots = new HashMap<>();
    for (int left = bounded(in.readInt(), MAX_SLOTS); left > 0; left--) {
      TrackedValues slot = new TrackedValues();
      slots.put(in.readUTF(), slot);
      readChange(in, slot.confirmed);
      readChange(in, slot.restart);
      Long inactiveSince = readLong(in);
      if (inactiveSince != null) {
        slot.active.see(false, Instant.ofEpochMilli(inactiveSince));
      }
    }
    return slots;
  }

  private static void readChange(DataInputStream in, LastChange<Lsn> change) throws IOException {
    Long value = readLong(in);
    Instant since = Instant.ofEpochMilli(in.readLong());
    if (value != null) {
      change.see(new Lsn(value), since);
    }
  }

  private static @Nullable Long readLong(DataInputStream in) throws IOException {
    boolean present = in.readBoolean();
    long value = in.readLong();
    return present ? value : null;
  }

  private static int bounded(int count, int most) throws IOException {
    if (count < 0 || count > most) {
      throw new IOException("Expected at most %d entries, found %d".formatted(most, count));
    }
    return count;
  }
}
