package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclOperation;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.Acls;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/**
 * One more service writes to a new topic that refuses an event or denies them all. A server crashes
 * while the relay stores that service's events, or while it releases them.
 */
record Parked(Cause cause, Crash crash, Phase phase) implements Fault {

  private static final int HELD = 200;
  private static final String LARGE = "\"" + "x".repeat(300_000) + "\"";

  enum Cause {
    PREDICTED_REFUSAL,
    UNPREDICTED_REFUSAL,
    DENIED_TOPIC
  }

  enum Crash {
    WORKER_KILLED,
    POSTGRES_KILLED,
    /** To a synchronous standby, so that no service's commit is undone. */
    FAILOVER
  }

  enum Phase {
    PARKING,
    RELEASE
  }

  /** Every crash in both phases, with the causes in turn. Failover slots need PostgreSQL 17. */
  static List<Fault> all(int major) {
    List<Fault> all = new ArrayList<>();
    for (Crash crash : Crash.values()) {
      for (Phase phase : Phase.values()) {
        if (crash != Crash.FAILOVER || major >= 17) {
          all.add(new Parked(Cause.values()[all.size() % Cause.values().length], crash, phase));
        }
      }
    }
    return all;
  }

  @Override
  public String title() {
    return "%s, %s during %s"
        .formatted(cause, crash, phase)
        .toLowerCase(Locale.ROOT)
        .replace('_', ' ');
  }

  @Override
  public String strike(Scenario scenario) throws Exception {
    CdcPipeline pipeline = scenario.pipeline();
    String type = scenario.newType();
    PostgresServer standby = crash == Crash.FAILOVER ? synchronousStandby(pipeline) : null;
    CountDownLatch stop = new CountDownLatch(1);
    ExecutorService thread = Executors.newSingleThreadExecutor();
    try (Admin admin =
        Admin.create(Map.of("bootstrap.servers", pipeline.stack().broker().bootstrapServers()))) {
      createTopic(pipeline, admin, type + ".events");
      Future<?> writing = thread.submit(() -> write(scenario, type, stop));
      await(pipeline, "EXISTS (SELECT FROM outbox_held)");
      if (phase == Phase.PARKING) {
        kill(pipeline);
        recover(pipeline, standby);
      }
      await(pipeline, "(SELECT count(*) FROM outbox_held) >= " + HELD);
      String states =
          pipeline
              .texts("SELECT DISTINCT concat_ws(' ', state, reason) FROM outbox_held")
              .toString();
      assertThat(states).contains(expectedState());
      if (phase == Phase.RELEASE) {
        killDuringRelease(pipeline, admin);
        recover(pipeline, standby);
      } else {
        release(pipeline, admin);
      }
      await(pipeline, "NOT EXISTS (SELECT FROM outbox_held)");
      stop.countDown();
      writing.get();
      return "at least %d events were held as %s".formatted(HELD, states);
    } finally {
      stop.countDown();
      thread.shutdown();
    }
  }

  private String expectedState() {
    return switch (cause) {
      case PREDICTED_REFUSAL -> "parked topic-limit";
      case UNPREDICTED_REFUSAL -> "parked RecordTooLargeException";
      case DENIED_TOPIC -> "topic_denied";
    };
  }

  private void createTopic(CdcPipeline pipeline, Admin admin, String topic) throws Exception {
    pipeline.stack().broker().createTopic(topic, 2, Map.of("max.message.bytes", "200000"));
    if (cause != Cause.PREDICTED_REFUSAL) {
      Acls.deny(
          admin,
          topic,
          cause == Cause.DENIED_TOPIC ? AclOperation.WRITE : AclOperation.DESCRIBE_CONFIGS);
    }
  }

  /** Aggregate 0 has the refused event, and most of the others. */
  private Void write(Scenario scenario, String type, CountDownLatch stop) throws Exception {
    Shape shape = new Shape(List.of(new Shape.Part(List.of(0, 0, 1, 0, 0, 0), false)), true);
    try (EventWriter writer =
        new EventWriter(
            scenario.database(), scenario.ledger(), OutboxMode.TRANSIENT, List.of(type), 0)) {
      writer.run(shape);
      if (cause != Cause.DENIED_TOPIC) {
        writer.run(Shape.single(0), LARGE);
      }
      while (!stop.await(40, TimeUnit.MILLISECONDS)) {
        writer.changeMode();
        writer.run(shape);
      }
    }
    return null;
  }

  private void release(CdcPipeline pipeline, Admin admin) throws Exception {
    Acls.allowAll(admin);
    pipeline.run(
        "SELECT outbox_correct(event_id, '{\"payload\": {}}') FROM outbox_held WHERE state = 'parked'",
        "SELECT outbox_release()");
  }

  /** A row lock stops the relay between Kafka's acknowledgement and the deletion of that row. */
  private void killDuringRelease(CdcPipeline pipeline, Admin admin) throws Exception {
    try (Connection locker = pipeline.superuser();
        Statement statement = locker.createStatement()) {
      locker.setAutoCommit(false);
      statement.execute(
          "SELECT FROM outbox_held WHERE event_id = (SELECT event_id FROM outbox_held ORDER BY row_position OFFSET %d LIMIT 1) FOR KEY SHARE"
              .formatted(HELD / 2));
      release(pipeline, admin);
      awaitBlockedRelay(pipeline);
      kill(pipeline);
    }
  }

  private static void awaitBlockedRelay(CdcPipeline pipeline) {
    await(
        pipeline,
        "EXISTS (SELECT FROM pg_stat_activity WHERE usename = '%s' AND wait_event = 'transactionid')"
            .formatted(CdcPipeline.RELAY));
  }

  private void kill(CdcPipeline pipeline) {
    if (crash == Crash.WORKER_KILLED) {
      pipeline.stack().connect().worker(0).kill();
    } else {
      pipeline.stack().postgres().kill();
    }
  }

  private void recover(CdcPipeline pipeline, PostgresServer standby) throws SQLException {
    PostgresServer server = pipeline.stack().postgres();
    switch (crash) {
      case WORKER_KILLED -> pipeline.stack().connect().worker(0).start();
      case POSTGRES_KILLED -> server.start();
      case FAILOVER -> failOver(server, standby);
    }
  }

  /** Puts the standby in the place of the killed server. */
  static void failOver(PostgresServer server, PostgresServer standby) throws SQLException {
    standby.promote(); // first, because the inbox refuses a read-only connection
    standby.stop();
    server.restoreFiles(standby.copyFiles(true)); // keeps the address
    server.start();
    server.set("synchronous_standby_names", "");
    server.set("synchronized_standby_slots", "");
  }

  static PostgresServer synchronousStandby(CdcPipeline pipeline) throws SQLException {
    PostgresServer server = pipeline.stack().postgres();
    PostgresServer standby = server.startStandby();
    Wait.require(
        "the standby to have the slot",
        GENEROUS,
        () -> {
          pipeline.run("SELECT pg_log_standby_snapshot()"); // lets the slot's restart_lsn advance
          return pipeline
              .texts(standby, "SELECT synced AND NOT temporary FROM pg_replication_slots")
              .contains("t");
        });
    server.holdFailoverSlotsFor(standby);
    // The standby has the name of its slot.
    server.set(
        "synchronous_standby_names", pipeline.texts("SHOW synchronized_standby_slots").get(0));
    await(pipeline, "EXISTS (SELECT FROM pg_stat_replication WHERE sync_state = 'sync')");
    return standby;
  }

  private static void await(CdcPipeline pipeline, String condition) {
    Wait.require(condition, GENEROUS, () -> pipeline.watch("SELECT " + condition).contains("t"));
  }
}
