package org.outboxconnect.diagnosis.internal.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.diagnosis.Look.MB;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.Look;
import org.outboxconnect.diagnosis.Scene;
import org.outboxconnect.diagnosis.internal.rules.Verdict;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;

class UnpublishedTest {

  private static final Duration KEPT_FOR = Duration.ofHours(2);
  private static final WaitingRows KEPT = new WaitingRows(7, KEPT_FOR);

  private final Scene scene = Scene.healthy();

  @Test
  void should_be_known_by_kept_rows_when_the_slot_is_missing() {
    scene.look.waiting = KEPT;

    assertThat(Unpublished.oldest(outbox(), null)).contains(KEPT_FOR);
    assertThat(Unpublished.behindSlot(outbox(), null)).isEmpty();
  }

  @Test
  void should_be_the_older_of_what_was_kept_and_what_waits_for_the_slot() {
    scene.run(Duration.ofMinutes(20), look -> look.write(MB).inserted++);
    Duration behind = Unpublished.behindSlot(outbox(), slot()).orElseThrow();
    assertThat(behind).isGreaterThan(Duration.ofMinutes(15));
    assertThat(Unpublished.oldest(outbox(), slot())).contains(behind);

    scene.look.waiting = KEPT;
    assertThat(Unpublished.oldest(outbox(), slot())).contains(KEPT_FOR);
  }

  @Test
  void should_not_blame_the_consumer_for_rows_that_it_is_never_sent() {
    scene.look.waiting = KEPT;

    scene.run(
        Duration.ofMinutes(30),
        look -> {
          look.write(MB).decode().reply();
          assertThat(Unpublished.behindSlot(outbox(), slot())).contains(Duration.ZERO);
        });
    assertThat(scene.next(look -> look.reply()).judgement(Verdict.COMMIT_BLOCKED)).isEmpty();
  }

  /** The server may count rows long after they were consumed. */
  @Test
  void should_not_wait_when_rows_are_counted_late_and_all_is_confirmed() {
    scene.run(Duration.ofMinutes(5), Look::reply);
    scene.next(look -> look.reply().inserted++);
    scene.run(Duration.ofMinutes(20), Look::reply);

    assertThat(scene.look.confirmed).isEqualTo(scene.look.head);
    assertThat(Unpublished.behindSlot(outbox(), slot())).contains(Duration.ZERO);
  }

  private OutboxSample outbox() {
    return scene.look.sample().outboxes().get(0);
  }

  private SlotHistory slot() {
    return scene.history.slot(Look.SLOT).orElseThrow();
  }
}
