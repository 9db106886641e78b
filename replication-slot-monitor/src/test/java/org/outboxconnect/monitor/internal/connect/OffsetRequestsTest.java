package org.outboxconnect.monitor.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.diagnosis.Look;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig;

/** Checks when the monitor requests offsets, for each of which a worker logs about 200 lines. */
class OffsetRequestsTest {

  private final Look look = new Look();
  private OddWorker worker;
  private ConnectClusters clusters;
  private SlotConnectors connectors;

  @BeforeEach
  void start() throws IOException {
    worker = new OddWorker();
    worker.answer("/connectors/c/config", 200, "{\"topic.prefix\":\"outbox\"}");
    worker.answer("/health", 200, "{}");
    taskIs("RUNNING");
    offsetIs(look.head);
    clusters = ConnectClusters.of(List.of(config()), Duration.ofMinutes(1), InstantSource.system());
    connectors = clusters.of("orders");
    advance();
  }

  @AfterEach
  void close() {
    clusters.close();
    worker.close();
  }

  @Test
  void should_ask_every_twenty_minutes_and_show_but_not_judge_the_old_offset() {
    Lsn first = new Lsn(look.head);
    for (int minute = 1; minute < 20; minute++) {
      look.write(Look.MB).consume();
      assertThat(poll().committed()).isNull();
    }
    assertThat(offsetRequests()).isEqualTo(2);
    assertThat(clusters.statuses().get(0).sample().value().map(ConnectSample::committed))
        .contains(first);

    offsetIs(look.head);
    assertThat(poll().committed()).isEqualTo(new Lsn(look.head));
  }

  static Stream<Named<Consumer<Look>>> changes() {
    return Stream.of(
        Named.of("another connection, as to a recreated slot", look -> look.pid++),
        Named.of("another timeline", look -> look.timeline++),
        Named.of("a restarted server", look -> look.startedAt = look.now));
  }

  @ParameterizedTest
  @MethodSource("changes")
  void should_ask_after_a_change_until_the_offset_fits(Consumer<Look> change) {
    change.accept(look);
    look.write(Look.MB).consume();
    assertThat(List.of(poll(), poll())).allMatch(sample -> sample.committed() != null);
    offsetIs(look.head + 1);
    assertThat(List.of(poll(), poll())).allMatch(sample -> sample.committed() != null);

    advance();
    look.write(Look.MB).consume();
    assertThat(poll().committed()).isNull();
  }

  @Test
  void should_notice_another_reader_that_advances_the_slot_only_after_its_first_poll() {
    look.pid++;
    poll();
    look.write(Look.MB).consume();

    for (int minute = 0; minute < 5; minute++) {
      assertThat(poll().committed()).isNotNull();
    }
  }

  @Test
  void should_ask_three_times_in_the_first_ten_minutes_of_a_new_connector() {
    long before = offsetRequests();
    look.pid++;
    worker.answer("/connectors/c/offsets", 200, "{\"offsets\":[]}");

    for (int second = 0; second < 600; second += 15) {
      look.write(Look.MB);
      if (second > 0 && second % 60 == 0) {
        offsetIs(look.head);
        look.consume();
      }
      poll(15);
    }

    assertThat(offsetRequests() - before).isEqualTo(3);
  }

  /** Lets the slot and the offset advance together, as they do under the connector's own reader. */
  private void advance() {
    for (int minute = 0; minute < 2; minute++) {
      look.write(Look.MB).consume();
      offsetIs(look.head);
      assertThat(poll().committed()).isEqualTo(new Lsn(look.head));
    }
  }

  @Test
  void should_ask_at_every_poll_while_the_slot_is_inactive() {
    look.leave();

    assertThat(List.of(poll(), poll())).allMatch(sample -> sample.committed() != null);
  }

  @Test
  void should_ask_at_every_poll_while_a_task_is_not_running() {
    taskIs("FAILED");

    assertThat(List.of(poll(), poll())).allMatch(sample -> sample.committed() != null);
  }

  private ConnectSample poll() {
    return poll(60);
  }

  private ConnectSample poll(int secondsLater) {
    look.now = look.now.plusSeconds(secondsLater);
    return connectors.read(look.sample()).get(Look.SLOT);
  }

  private long offsetRequests() {
    return worker.requests().stream().filter(request -> request.endsWith("/offsets")).count();
  }

  private void taskIs(String state) {
    worker.answer(
        "/connectors/c/status",
        200,
        """
        {"connector":{"state":"RUNNING"},"tasks":[{"id":0,"state":"%s","worker_id":"%s"}]}
        """
            .formatted(state, worker.id()));
  }

  private void offsetIs(long lsn) {
    worker.answer(
        "/connectors/c/offsets",
        200,
        """
        {"offsets":[{"partition":{"server":"outbox"},"offset":{"lsn_commit":%d}}]}
        """
            .formatted(lsn));
  }

  private ConnectClusterConfig config() {
    return new ConnectClusterConfig(
        "main",
        List.of(worker.url()),
        null,
        List.of(new ConnectClusterConfig.Watched("c", "orders", Look.SLOT)),
        null,
        List.of());
  }
}
