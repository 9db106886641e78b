package org.outboxconnect.monitor.staged;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.Consumer;
import org.outboxconnect.diagnosis.Consumer.Manner;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.Verdict;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.watch.OutboxMode;
import org.outboxconnect.monitor.StagePlan;
import org.outboxconnect.stack.process.Wait;

/** Beside the catalogue: a consumer that is slow, or catches up, and what can't be told. */
@OnServers
@Tag("extended")
class CataloguePaceIT extends CatalogueServer {

  private static final long MEBIBYTE = 1L << 20;

  @Test
  @Catalogue(
      verdict = Verdict.IDLE_PINNED,
      severity = Severity.INFO,
      cause = "cannot tell",
      held = "PT3M")
  void should_say_that_it_cannot_tell_whether_events_wait() throws Exception {
    try (Consumer consumer = consume(Manner.TAKES)) {
      Course course = course(StagePlan.USUAL.with(OutboxMode.CDC));
      othersWriteMuch();
      awaitDecoded();
      course.until();
      assertThat(consumer.failure()).isNull();
    }
  }

  @Test
  @Catalogue(
      verdict = Verdict.LAGGING,
      severity = Severity.WARNING,
      cause = "more slowly",
      held = "PT15M")
  void should_find_a_consumer_lagging_that_is_slower_than_the_writers() throws Exception {
    try (Consumer consumer = consume(Manner.TAKES)) {
      for (int look = 0; look < 60; look++) { // what grows has to be held against what was before
        stage.look(SLOT);
      }
      Course course = course();
      long begin = stage.look(SLOT).sample().holds().confirmed().bytes();
      AtomicInteger looks = new AtomicInteger();
      course.until(() -> {
        othersWrite(2);
        awaitDecoded();
        confirm(consumer, begin + looks.incrementAndGet() * MEBIBYTE);
      });
      assertThat(consumer.failure()).isNull();
    }
  }

  private void confirm(Consumer consumer, long position) {
    consumer.confirm(new Lsn(position));
    Wait.require(
        "the confirmation",
        Duration.ofSeconds(30),
        () ->
            Sql.ask(
                    own(),
                    "SELECT confirmed_flush_lsn - '0/0' >= %d FROM pg_replication_slots"
                        .formatted(position))
                .equals("t"));
  }

  @Test
  @Catalogue(
      verdict = Verdict.CATCHING_UP,
      severity = Severity.OK,
      cause = "catching up",
      held = "PT3M")
  void should_see_a_consumer_catch_up() throws Exception {
    othersWrite(50);
    try (Consumer consumer = consume(Manner.TAKES)) {
      awaitDecoded();
      Course course = course();
      long begin = stage.look(SLOT).sample().holds().confirmed().bytes();
      AtomicInteger looks = new AtomicInteger();
      course.until(() -> confirm(consumer, begin + looks.incrementAndGet() * MEBIBYTE));
      assertThat(consumer.failure()).isNull();
    }
  }

  @Test
  @Catalogue(
      verdict = Verdict.LAGGING,
      severity = Severity.WARNING,
      cause = "pg_read_all_stats",
      held = "PT15M")
  void should_say_what_it_may_not_see() throws Exception {
    try (Consumer consumer = consume(Manner.TAKES)) {
      Course course = course(StagePlan.USUAL.as("plain"));
      othersWriteMuch();
      course.until(this::othersWrite);
      assertThat(consumer.failure()).isNull();
    }
  }
}
