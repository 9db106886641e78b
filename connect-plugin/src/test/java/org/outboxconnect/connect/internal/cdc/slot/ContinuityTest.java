package org.outboxconnect.connect.internal.cdc.slot;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;

class ContinuityTest {

  private static final Position DELIVERED = change(7, 70, 700);

  private static Position change(long transaction, long micros, long previousCommit) {
    return Position.NONE.next(
        new Position.Transaction(transaction, micros, previousCommit),
        previousCommit + 1,
        new Position.Origin("outbox/outbox", "session", 0));
  }

  @Test
  void should_find_no_gap_in_a_slot_that_repeats_the_delivered_transaction() {
    Continuity continuity = new Continuity(DELIVERED, 600);

    assertThat(continuity.observe(change(6, 60, 600), false)).isEmpty();
    assertThat(continuity.observe(change(7, 70, 700), false)).isEmpty();
    assertThat(continuity.observe(change(8, 80, 800), true)).isEmpty();
  }

  @Test
  void should_find_no_gap_at_the_first_start() {
    assertThat(new Continuity(Position.NONE, 600).observe(change(8, 80, 800), true)).isEmpty();
  }

  @Test
  void should_find_a_gap_once_if_the_slot_starts_beyond_the_offset() {
    Continuity continuity = new Continuity(DELIVERED, 701);

    assertThat(continuity.observe(change(9, 90, 701), false))
        .contains(PossibleGap.ofMicros(70, 90));
    assertThat(continuity.observe(change(10, 100, 900), true)).isEmpty();
  }

  @Test
  void should_find_a_gap_if_another_history_reuses_the_transaction_id() {
    Continuity behind = new Continuity(DELIVERED, 600);
    Continuity passing = new Continuity(DELIVERED, 600);

    assertThat(behind.observe(change(7, 71, 600), false)).isEmpty();
    assertThat(behind.observe(change(8, 80, 650), true)).contains(PossibleGap.ofMicros(70, 80));
    assertThat(passing.observe(change(8, 80, 701), false)).contains(PossibleGap.ofMicros(70, 80));
  }

  @Test
  void should_widen_a_stored_gap_and_keep_it_until_it_is_acknowledged() {
    Map<String, Object> stored = new HashMap<>(DELIVERED);
    stored.putAll(PossibleGap.ofMicros(10, 20).toOffset());
    Continuity continuity = new Continuity(Position.of(stored), 701);
    Position first = change(9, 90, 701);
    Position second = change(10, 100, 900);

    continuity.observe(first, false);
    continuity.apply(new GapNotes(null, Instant.EPOCH.plusNanos(89_000)));
    continuity.keepIn(first);
    continuity.apply(new GapNotes(null, Instant.EPOCH.plusNanos(90_000)));
    continuity.keepIn(second);

    assertThat(PossibleGap.inOffset(first)).contains(PossibleGap.ofMicros(10, 90));
    assertThat(PossibleGap.inOffset(second)).isEmpty();
  }
}
