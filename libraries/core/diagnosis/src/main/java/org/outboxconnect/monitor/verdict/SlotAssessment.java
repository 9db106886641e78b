package org.outboxconnect.monitor.verdict;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.forecast.Forecast;
import org.outboxconnect.monitor.forecast.Headroom;
import org.outboxconnect.monitor.sample.SlotSample;

/**
 * All that is known about one slot after a poll.
 *
 * @param slot its name
 * @param expected whether the slot is supposed to exist, because the monitor's configuration names
 *     it or an outbox uses it. If the configuration names at least one slot, the monitor warns
 *     about the slots that are not expected. If it names none, this value is false for every
 *     existing slot.
 * @param sample the data that the poll has read about the slot; null if the slot does not exist
 * @param absence how long the slot's consumer, which is the connector or standby that reads it, has
 *     been silent or disconnected
 * @param lag age of the WAL that its consumer hasn't confirmed; null if unknown
 * @param headroom how much more WAL the slot can retain; null if the slot isn't there
 * @param forecast how long the headroom will last; null if the slot isn't there
 * @param judgements what the monitor's rules have concluded about the slot, most severe first;
 *     never empty
 */
public record SlotAssessment(
    String slot,
    boolean expected,
    @Nullable SlotSample sample,
    Absence absence,
    @Nullable Duration lag,
    @Nullable Headroom headroom,
    @Nullable Forecast forecast,
    List<Judgement> judgements) {

  /** Copies the judgements, and requires at least one. */
  public SlotAssessment {
    judgements = List.copyOf(judgements);
    if (judgements.isEmpty()) {
      throw new IllegalArgumentException("Expected a judgement about slot [%s]".formatted(slot));
    }
  }

  /** The most severe judgement. */
  public Judgement judgement() {
    return judgements.get(0);
  }

  /** The first judgement with this verdict, if any. */
  public Optional<Judgement> judgement(Verdict verdict) {
    return judgements.stream().filter(judgement -> judgement.verdict() == verdict).findFirst();
  }

  /** Returns a copy with one more judgement, sorted by severity. */
  SlotAssessment with(Judgement judgement) {
    List<Judgement> all =
        Stream.concat(judgements.stream(), Stream.of(judgement))
            .sorted(Comparator.comparing(Judgement::severity).reversed())
            .toList();
    return new SlotAssessment(slot, expected, sample, absence, lag, headroom, forecast, all);
  }
}
