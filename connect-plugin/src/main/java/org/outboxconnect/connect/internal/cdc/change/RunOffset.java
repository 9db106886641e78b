package org.outboxconnect.connect.internal.cdc.change;

import java.util.AbstractMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * The Connect offset of a record of the full installation. It names a <i>run</i>, which lasts at
 * most as long as a task, and the last number that the run has given out. It also has an idle
 * {@link Position} before which every event has been sent, so that a reader of the slot can
 * continue there.
 *
 * <p>The offset is empty until the record is about to be sent. Its entries are created on demand,
 * because Connect reads the offsets of only a few records.
 */
public final class RunOffset extends AbstractMap<String, Object> {

  private static final String RUN = "outbox_run";
  private static final String NUMBER = "outbox_number";

  /** A run, and one of its numbers. The number 0 covers nothing. */
  public record Numbered(UUID run, long number) {}

  private @Nullable UUID run;
  private long number;
  private Position passed = Position.NONE;

  /** Reads a stored offset, unless another connector or an earlier release has stored it. */
  public static Optional<Numbered> numberOf(Map<String, ?> stored) {
    return stored.get(RUN) instanceof String run && stored.get(NUMBER) instanceof Number number
        ? Optional.of(new Numbered(UUID.fromString(run), number.longValue()))
        : Optional.empty();
  }

  /** Fills the offset of a record, before Connect gets that record. */
  public static void fill(SourceRecord record, UUID run, long number, Position passed) {
    RunOffset offset = (RunOffset) record.sourceOffset();
    offset.run = run;
    offset.number = number;
    offset.passed = passed;
  }

  @Override
  public Set<Map.Entry<String, Object>> entrySet() {
    Map<String, Object> entries = new HashMap<>(passed);
    if (run != null) {
      entries.put(RUN, run.toString());
      entries.put(NUMBER, number);
    }
    return entries.entrySet();
  }
}
