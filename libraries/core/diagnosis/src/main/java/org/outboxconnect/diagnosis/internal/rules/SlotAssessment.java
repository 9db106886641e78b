package org.outboxconnect.diagnosis.internal.rules;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.forecast.Forecast;
import org.outboxconnect.diagnosis.internal.forecast.Headroom;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;

/**
 * All that is known about one slot after a poll.
 *
 * @param slot the slot's name
 * @param expected whether the slot is supposed to exist. If the monitor's configuration names at
 *     least one slot, the expected slots are those that it names and those that an outbox uses, and
 *     the monitor warns about all other slots. If the configuration names no slot, the monitor
 *     gives no such warning, and this value is false for every existing slot, even for one that an
 *     outbox uses.
 * @param sample the data that the poll has read about the slot; null if the slot does not exist
 * @param absence how long the slot's consumer has been silent or disconnected. The consumer is the
 *     connector or standby that reads the slot.
 * @param lag the age of the oldest WAL that the slot's consumer has not confirmed; null if unknown
 * @param headroom how much more WAL the slot can retain, and how much longer it can stay inactive,
 *     before it reaches a limit; null if the slot does not exist
 * @param forecast how long the headroom will last; null if the slot does not exist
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
