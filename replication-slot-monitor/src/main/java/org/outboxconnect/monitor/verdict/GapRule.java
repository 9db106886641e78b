package org.outboxconnect.monitor.verdict;

import java.time.Duration;
import java.util.Optional;
import org.outboxconnect.monitor.sample.ConnectSample;

/**
 * The slot is confirmed further than Kafka Connect's offsets. The connector flushes only what
 * Connect has stored, so that this means another slot under the old name, or other offsets. If the
 * connector goes on, its offsets pass the new slot's position within moments; then only the slot's
 * statistics tell that it was made anew. Nothing will ever show that somebody has mended that, so
 * that it is said for an hour; a restart of the monitor forgets it. Statistics that somebody has
 * reset, or that a crash took along, say nothing of the kind.
 */
final class GapRule implements Rule {

  private static final int LOOKS = 2;
  private static final Duration REMEMBERED = Duration.ofHours(1);

  @Override
  public Optional<Judgement> judge(Situation now) {
    boolean ahead =
        now.history().looks() >= LOOKS
            && !now.history().aheadOfConnect().isZero()
            && Situation.reached(now.history().aheadOfConnect(), now.limits().gapFor());
    Optional<Judgement> offsets =
        ahead ? now.connector().map(connector -> gap(now, connector)) : Optional.empty();
    return offsets.or(() -> madeAnew(now));
  }

  private static Optional<Judgement> madeAnew(Situation now) {
    return now.history()
        .sinceMadeAnew()
        .filter(age -> age.compareTo(REMEMBERED) < 0)
        .map(age -> madeAnew(now, age));
  }

  private static Judgement madeAnew(Situation now, Duration age) {
    return now.draft(Verdict.GAP, Severity.CRITICAL)
        .seconds("made_anew", age)
        .because(
            "The slot was dropped and made anew between two looks: its statistics began anew, and"
                + " the server did not. This is said for an hour, or until the monitor restarts")
        .doing(
            "Do not drop the slot: follow docs/operations/slot-recovery.md",
            "Find out who recreated the slot, and re-emit the transient events that the old one had not delivered",
            "With Debezium's own class, set offset.mismatch.strategy so that it fails instead of skipping");
  }

  private static Judgement gap(Situation now, ConnectSample connector) {
    return now.draft(Verdict.GAP, Severity.CRITICAL)
        .seconds("ahead", now.history().aheadOfConnect())
        .because(
            "The slot is confirmed further than connector [%s] has stored: slot or offsets were made anew"
                .formatted(connector.connector()))
        .doing(
            "Do not drop the slot: follow docs/operations/slot-recovery.md",
            "Find out when the slot or the offsets changed, and re-emit the transient events in the gap",
            "With Debezium's own class, set offset.mismatch.strategy so that it fails instead of skipping");
  }
}
