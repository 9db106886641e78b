package org.outboxconnect.diagnosis.internal.observe;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.diagnosis.Consumer;
import org.outboxconnect.diagnosis.Consumer.Manner;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.internal.forecast.Limits;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.rules.Assessor;
import org.outboxconnect.diagnosis.internal.rules.Commands;
import org.outboxconnect.diagnosis.internal.rules.SlotAssessment;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.status.Look;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;
import org.outboxconnect.diagnosis.internal.status.SlotStatus;
import org.outboxconnect.diagnosis.internal.watch.OutboxMode;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/** What each role sees on the oldest and the newest server; what is hidden is said to be so. */
@Tag("extended")
class ProbesIT {

  private static final LagSource NO_LAG =
      (Lsn confirmed, Lsn head, Instant now) -> Optional.empty();
  private static final OutboxWatch OUTBOX =
      new OutboxWatch("public", "outbox", OutboxMode.POLLING, null, "outbox");

  @ParameterizedTest
  @ValueSource(ints = {14, 19})
  void should_show_to_each_role_what_the_server_lets_it_see_when_the_major_is(int major)
      throws Exception {
    checkRoles(major);
  }

  @ParameterizedTest
  @ValueSource(ints = {15, 16, 17, 18})
  void should_show_the_same_when_the_major_lies_between(int major) throws Exception {
    checkRoles(major);
  }

  private static void checkRoles(int major) throws Exception {
    try (WorkFolder work = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().major(major).start(work)) {
      prepare(server);
      assertThat(sample(server, "plain").around().writers().isHidden()).isTrue(); // nobody writes
      assertThat(sample(server, "reader").around().writers().value()).isPresent();
      try (Consumer consumer = Consumer.of(server, Manner.CONFIRMS);
          Connection writer = server.connect()) {
        writer.setAutoCommit(false);
        Sql.run(writer, "CREATE TABLE written ()");
        awaitStreaming(server);

        checkPlain(sample(server, "plain"));
        checkStatistics(sample(server, "reader"));
        checkMonitor(sample(server, "monitor"), major);
        PrivilegeTable.check(
            sample(server, "plain"), sample(server, "reader"), sample(server, "monitor"));
        Sql.run(server, "GRANT SELECT (created_at, published_at, position) ON outbox TO plain");
        assertThat(
                sample(server, "plain").outboxes().get(0).waiting().value().orElseThrow().count())
            .isEqualTo(2);
        assertThat(consumer.failure()).isNull();
      }
    }
  }

  private static void prepare(PostgresServer server) throws SQLException {
    Sql.run(
        server,
        "CREATE ROLE plain LOGIN PASSWORD 'plain'",
        "CREATE ROLE reader LOGIN PASSWORD 'reader' IN ROLE pg_read_all_stats",
        Sql.MONITOR,
        Sql.OUTBOX,
        Sql.SLOT,
        "INSERT INTO outbox DEFAULT VALUES",
        "INSERT INTO outbox DEFAULT VALUES");
  }

  private static void awaitStreaming(PostgresServer server) {
    Wait.require(
        "a reply of the consumer",
        Duration.ofSeconds(30),
        () ->
            Sql.ask(
                    server,
                    "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND reply_time IS NOT NULL")
                .equals("1"));
  }

  private static void checkPlain(ServerSample plain) {
    SlotSample slot = plain.slot("outbox").orElseThrow();
    assertThat(slot.sender().isHidden()).isTrue();
    assertThat(slot.use().active()).isTrue();
    assertThat(slot.holds().confirmed()).isNotNull();
    assertThat(plain.around().writers().isHidden()).isTrue();
    assertThat(plain.around().walDirectory().isHidden()).isTrue();
    assertThat(plain.outboxes().get(0).waiting().isHidden()).isTrue();
    checkPublic(plain);
  }

  private static void checkStatistics(ServerSample reader) {
    assertThat(reader.slot("outbox").orElseThrow().sender().value()).isPresent();
    assertThat(reader.around().writers().value().orElseThrow().count()).isOne();
    assertThat(reader.around().walDirectory().isHidden()).isTrue();
    checkPublic(reader);
  }

  private static void checkMonitor(ServerSample monitor, int major) {
    SlotSample slot = monitor.slot("outbox").orElseThrow();
    var sender = slot.sender().value().orElseThrow();
    assertThat(sender.state()).isEqualTo("streaming");
    assertThat(sender.replyAge()).isNotNull();
    assertThat(sender.sent()).isNotNull();
    assertThat(monitor.around().walDirectory().value().orElseThrow().bytes()).isPositive();
    var oldest = monitor.around().writers().value().orElseThrow().oldest();
    assertThat(oldest.database()).isEqualTo("postgres");
    assertThat(slot.flags().synced()).isEqualTo(major < 17 ? null : Boolean.FALSE);
    assertThat(slot.flags().twoPhase()).isFalse();
    assertThat(slot.identity().plugin()).isEqualTo("pgoutput");
    checkPublic(monitor);
  }

  /** What everybody sees. */
  private static void checkPublic(ServerSample sample) {
    assertThat(sample.position().standby()).isFalse();
    assertThat(sample.position().head().bytes()).isPositive();
    var around = sample.around();
    assertThat(around.identity().value().orElseThrow().timeline()).isOne();
    assertThat(around.settings().value().orElseThrow().segmentBytes()).isEqualTo(16L << 20);
    assertThat(around.settings().value().orElseThrow().duration("wal_sender_timeout")).isPresent();
    assertThat(around.checkpoint().value()).isPresent();
    assertThat(around.prepared().value().orElseThrow().count()).isZero();
    assertThat(around.statistics().value().orElseThrow()).containsKey("outbox");
    assertThat(around.archiver().value().orElseThrow().isFailing()).isFalse();
    var outbox = sample.outboxes().get(0);
    assertThat(outbox.statistics().value()).isPresent();
    assertThat(outbox.publication().value().orElseThrow().hasTable()).isTrue();
  }

  @Test
  void should_count_a_slot_once_when_a_server_is_watched_through_several_databases()
      throws Exception {
    try (WorkFolder work = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().start(work)) {
      prepare(server);
      server.createDatabase("billing");
      ServerSample one = sample(server, "monitor");
      ServerSample other = sample(server.jdbcUrl("billing"), "monitor");

      MonitorStatus status =
          new MonitorStatus(
              one.takenAt(),
              Duration.ofSeconds(15),
              List.of(status("orders", one), status("billing", other)),
              List.of(),
              List.of(),
              Thresholds.DEFAULTS);

      assertThat(status.slots()).singleElement().returns("orders", SlotStatus::server);
      assertThat(other.outboxes().get(0).statistics().whyUnknown())
          .contains(Reading.Reason.FAILED); // no such table in that database
    }
  }

  private static ServerStatus status(String name, ServerSample sample) {
    ServerHistory history = new ServerHistory();
    history.add(sample);
    List<SlotAssessment> slots =
        new Assessor(Set.of(), Limits.UNKNOWN, Thresholds.DEFAULTS, Commands.UNKNOWN)
            .assess(sample, history);
    Look look = new Look(sample, slots, Map.of(), List.of(), 0, Duration.ZERO, Commands.UNKNOWN);
    return new ServerStatus(name, look, null, sample.takenAt(), 1, 0, List.of());
  }

  private static ServerSample sample(PostgresServer server, String role) {
    return sample(server.jdbcUrl(), role);
  }

  static ServerSample sample(String url, String role) {
    ServerAccess access = new ServerAccess(url, role, () -> role);
    try (ServerPoller poller = new ServerPoller(access, List.of(OUTBOX), InstantSource.system())) {
      return poller.poll(NO_LAG).value().orElseThrow();
    }
  }
}
