package org.outboxconnect.connect.internal.cdc.slot;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;

class ContinuityTest {

  private static final Position DELIVERED = change(7, 70, 700);

  private static Position change(long transaction, long micros, long previousCommit) {
    return Position.NONE.next(
        Map.of(
            "messageType",
            "INSERT",
            "lsn",
            previousCommit + 1,
            "lsn_commit",
            previousCommit,
            "txId",
            transaction,
            "ts_usec",
            micros),
        new Position.Origin("outbox/outbox", "session", 0));
  }

  /** The slot of a server whose WAL ends at 1,000, after Connect has stored this offset. */
  private static Continuity startingAt(Position delivered, long startLsn) {
    return new Continuity(Position.of(Map.copyOf(delivered)), startLsn, 1_000, GapNotes.NONE);
  }

  private static Position idle(long lsn) {
    return Position.idle(new Position.Origin("outbox/outbox", "session", lsn), 75, DELIVERED);
  }

  @ParameterizedTest
  @CsvSource({
    "900, 900, false", // confirmed
    "900, 800, false", // not confirmed, or moved back by a crash
    "900, 901, true", // advanced
    "900, 700, true", // restored to a time before the event
    "1001, 800, true" // restored to a time after it
  })
  void should_judge_a_slot_without_events_by_an_idle_offset(
      long offsetLsn, long startLsn, boolean hasGap) {
    assertThat(startingAt(idle(offsetLsn), startLsn).decide(80))
        .isEqualTo(Optional.of(PossibleGap.ofMicros(75, 80)).filter(gap -> hasGap));
  }

  @Test
  void should_remember_the_last_event_across_sessions_unless_it_was_undone() {
    Continuity untouched = startingAt(idle(900), 900);
    Continuity restored = startingAt(idle(900), 700);

    untouched.decide(80);
    restored.decide(80);

    assertThat(untouched.lastEvent().sharesTransactionWith(DELIVERED)).isTrue();
    assertThat(restored.lastEvent()).isEmpty();
  }

  @Test
  void should_find_no_gap_after_the_offset_of_a_heartbeat_message() {
    Map<String, Object> stored = new HashMap<>(DELIVERED);
    stored.put("messageType", "MESSAGE");

    assertThat(startingAt(Position.of(stored), 700).decide(80)).isEmpty();
  }

  @Test
  void should_find_no_gap_in_a_slot_that_repeats_the_delivered_transaction() {
    Continuity continuity = startingAt(DELIVERED, 600);

    assertThat(continuity.observe(change(6, 60, 600))).isEmpty();
    assertThat(continuity.observe(change(7, 70, 700))).isEmpty();
    assertThat(continuity.decide(80)).isEmpty();
  }

  @Test
  void should_find_no_gap_if_the_delivered_transaction_has_no_event() {
    Continuity continuity = startingAt(DELIVERED, 700);

    continuity.recognize(DELIVERED);

    assertThat(continuity.observe(change(8, 80, 800))).isEmpty();
  }

  @Test
  void should_find_no_gap_at_the_first_start() {
    assertThat(startingAt(Position.NONE, 600).decide(80)).isEmpty();
  }

  @Test
  void should_find_a_gap_once_if_the_slot_starts_beyond_the_offset() {
    Continuity continuity = startingAt(DELIVERED, 701);

    assertThat(continuity.observe(change(9, 90, 701))).contains(PossibleGap.ofMicros(70, 90));
    assertThat(continuity.decide(100)).isEmpty();
  }

  @Test
  void should_find_a_gap_if_another_history_reuses_the_transaction_id() {
    Continuity behind = startingAt(DELIVERED, 600);
    Continuity passing = startingAt(DELIVERED, 600);

    assertThat(behind.observe(change(7, 71, 600))).isEmpty();
    assertThat(behind.decide(80)).contains(PossibleGap.ofMicros(70, 80));
    assertThat(passing.observe(change(8, 80, 701))).contains(PossibleGap.ofMicros(70, 80));
  }

  @Test
  void should_widen_a_stored_gap_and_keep_it_until_it_is_acknowledged() {
    Map<String, Object> stored = new HashMap<>(DELIVERED);
    stored.putAll(PossibleGap.ofMicros(10, 20).toOffset());
    Continuity continuity = startingAt(Position.of(stored), 701);
    Position first = change(9, 90, 701);
    Position second = change(10, 100, 900);

    continuity.observe(first);
    continuity.apply(new GapNotes(null, 0, Instant.EPOCH.plusNanos(89_000)));
    continuity.keepIn(first);
    continuity.apply(new GapNotes(null, 0, Instant.EPOCH.plusNanos(90_000)));
    continuity.keepIn(second);

    assertThat(PossibleGap.inOffset(first)).contains(PossibleGap.ofMicros(10, 90));
    assertThat(PossibleGap.inOffset(second)).isEmpty();
  }
}
