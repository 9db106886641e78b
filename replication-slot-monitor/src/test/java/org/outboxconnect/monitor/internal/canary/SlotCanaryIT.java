package org.outboxconnect.monitor.internal.canary;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.diagnosis.Consumer;
import org.outboxconnect.diagnosis.Consumer.Manner;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.WatchedServer;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.observe.ServerPoller;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.status.CanaryStatus;
import org.outboxconnect.monitor.internal.config.CanaryConfig;
import org.outboxconnect.stack.process.Wait;

/** A real server, the rights of a role that has none, and the poller's read-only session. */
@Tag("ci")
class SlotCanaryIT {

  private static final Duration GENEROUS = Duration.ofSeconds(60);

  @RegisterExtension
  static final WatchedServer WATCHED =
      WatchedServer.after("CREATE ROLE monitor LOGIN PASSWORD 'monitor'", Sql.OUTBOX, Sql.SLOT);

  @BeforeEach
  void awaitNoSessions() {
    Wait.require("the sessions of other tests to end", GENEROUS, () -> sessions().equals("0"));
  }

  @Test
  void should_wait_while_the_consumer_confirms_nothing_and_measure_when_it_does() throws Exception {
    try (ServerPoller poller = poller();
        Consumer consumer = Consumer.of(WATCHED.server(), Manner.TAKES)) {
      SlotCanary canary = canary(poller);
      CanaryStatus written = look(canary, poller);
      assertThat(written.written()).isNotNull();
      assertThat(written.problem()).isNull();
      assertThat(sessions()).isEqualTo("1");

      CanaryStatus waiting = look(canary, poller);
      assertThat(waiting.confirmedAfter()).isNull();
      assertThat(waiting.waiting()).isPositive();

      consumer.set(Manner.CONFIRMS);
      Wait.require(
          "the confirmation", GENEROUS, () -> look(canary, poller).confirmedAfter() != null);
      assertThat(canary.statuses().get(0).waiting()).isZero();
      assertThat(sessions()).as("the message came on the poller's connection").isEqualTo("1");
      consumer.leave(WATCHED.server());
    }
  }

  @Test
  void should_say_so_when_there_is_no_connection() {
    try (ServerPoller poller = poller()) {
      assertThat(poller.emit("canary", "text").toString()).contains("FAILED", "08003");
    }
  }

  @Test
  void should_leave_no_transaction_open() throws Exception {
    try (ServerPoller poller = poller()) {
      look(canary(poller), poller);
      assertThat(
              Sql.ask(
                  WATCHED.server(),
                  "SELECT state || coalesce(backend_xid::text, '') FROM pg_stat_activity"
                      + " WHERE usename = 'monitor'"))
          .isEqualTo("idle");
    }
  }

  private static String sessions() throws Exception {
    return Sql.ask(
        WATCHED.server(), "SELECT count(*) FROM pg_stat_activity WHERE usename = 'monitor'");
  }

  private static SlotCanary canary(ServerPoller poller) {
    CanaryConfig config =
        new CanaryConfig(Duration.ofDays(1), Set.of("outbox"), "outbox-canary", null);
    return SlotCanary.of("orders", config, poller::emit, InstantSource.system());
  }

  private static CanaryStatus look(SlotCanary canary, ServerPoller poller) {
    ServerSample sample = poller.poll(new ServerHistory()).value().orElseThrow();
    canary.after(sample);
    return canary.statuses().get(0);
  }

  private static ServerPoller poller() {
    return new ServerPoller(WATCHED.access(), List.of(), InstantSource.system());
  }
}
