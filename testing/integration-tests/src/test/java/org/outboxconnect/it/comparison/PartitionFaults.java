package org.outboxconnect.it.comparison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.it.cdc.FirstBroker;
import org.outboxconnect.it.failure.Seen;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.process.Wait;

/** The situations in which one partition of each side accepts no records. */
final class PartitionFaults {

  private static final Duration LENGTH = Duration.ofSeconds(45);

  private PartitionFaults() {}

  /** Stalls the partition of {@link Service#STRUCK}, which only the first broker has. */
  abstract static class StalledPartition implements Situation {

    /** Makes the partitions accept no records while the action runs. */
    abstract void stall(Trial trial, Set<TopicPartition> partitions, Action meanwhile)
        throws Exception;

    /** Lets the fault last, and checks its effects before it ends. */
    void during(Trial trial) throws Exception {
      trial.letFaultLast(LENGTH);
    }

    @Override
    public HealthyPartitions healthyPartitions() {
      return HealthyPartitions.OTHERS;
    }

    @Override
    public void strike(Trial trial) throws Exception {
      Set<TopicPartition> partitions =
          trial.sides().stream().map(StalledPartition::struck).collect(Collectors.toSet());
      moveToFirstBroker(trial, partitions);
      stall(
          trial,
          partitions,
          () -> {
            Instant stalled = Instant.now();
            during(trial);
            for (Side side : trial.sides()) {
              assertThat(trial.aggregatesDeliveredSince(side, stalled))
                  .doesNotContain(Service.STRUCK);
            }
          });
    }

    /** The partition of the struck aggregate, which no other aggregate may share. */
    private static TopicPartition struck(Side side) {
      Map<Boolean, Set<Integer>> partitions =
          side.arrivals(Service.AFFECTED).firsts().stream()
              .collect(
                  Collectors.partitioningBy(
                      record -> record.aggregate().equals(Service.STRUCK),
                      Collectors.mapping(Seen::partition, Collectors.toSet())));
      assertThat(partitions.get(true))
          .hasSize(1)
          .doesNotContainAnyElementsOf(partitions.get(false));
      return new TopicPartition(side.affectedTopic(), partitions.get(true).iterator().next());
    }
  }

  static class UnreachableLeader extends StalledPartition {

    @Override
    public String title() {
      return "For 45 s, only the workers cannot reach the leader of one partition";
    }

    @Override
    void stall(Trial trial, Set<TopicPartition> partitions, Action meanwhile) throws Exception {
      TcpProxy proxy = trial.servers().brokerProxy();
      assertThat(proxy.cut()).isPositive();
      try {
        meanwhile.run();
        FirstBroker.awaitLeading(trial.servers().brokers().admin(), partitions);
      } finally {
        proxy.restore();
      }
    }
  }

  /** Kafka reports nothing, so neither side can keep the records out of its producer. */
  static final class UnreachableBeyondBuffer extends UnreachableLeader {

    @Override
    public String title() {
      return super.title() + SmallBuffer.TITLE;
    }

    @Override
    public ConnectorFile configure(ConnectorFile connector, Path folder) {
      return SmallBuffer.of(connector);
    }

    @Override
    void during(Trial trial) throws Exception {
      Instant stalled = Instant.now();
      SmallBuffer.overfill(trial);
      for (Side side : trial.sides()) {
        SmallBuffer.requireFull(trial, side, stalled);
      }
    }
  }

  static class OfflinePartition extends StalledPartition {

    private Duration length;

    @Override
    public String title() {
      return "One of a topic's six partitions is offline for %d s".formatted(length.toSeconds());
    }

    @Override
    void stall(Trial trial, Set<TopicPartition> partitions, Action meanwhile) throws Exception {
      length = takeOffline(trial, partitions, meanwhile);
    }

    @Override
    void during(Trial trial) throws Exception {
      super.during(trial);
      trial
          .softly()
          .assertThat(
              trial.database().texts("SELECT count(DISTINCT aggregate_hash) FROM outbox_held"))
          .as("held aggregates")
          .containsExactly("1");
    }
  }

  static final class OfflineBeyondBuffer extends OfflinePartition {

    @Override
    public String title() {
      return super.title() + SmallBuffer.TITLE;
    }

    @Override
    public ConnectorFile configure(ConnectorFile connector, Path folder) {
      return SmallBuffer.of(connector);
    }

    @Override
    void during(Trial trial) throws Exception {
      Instant stalled = Instant.now();
      SmallBuffer.overfill(trial);
      SmallBuffer.requireFull(trial, trial.debezium(), stalled);
    }
  }

  /**
   * The large event is the largest so far, and follows a heartbeat that is stuck in the producer.
   */
  static final class OfflineHeartbeats implements Situation {

    /** Longer than the heartbeat interval and the offset flush of either side. */
    private static final Duration FIRST_HEARTBEAT = Duration.ofSeconds(20);

    private Instant offline;
    private Duration length;

    @Override
    public String title() {
      return "The heartbeat topic's partition is offline for %d s, and one event has 2 kB"
          .formatted(length.toSeconds());
    }

    @Override
    public void strike(Trial trial) throws Exception {
      Admin admin = trial.servers().brokers().admin();
      Set<TopicPartition> partitions =
          trial.sides().stream()
              .map(side -> new TopicPartition(side.heartbeatTopic(), 0))
              .collect(Collectors.toSet());
      moveToFirstBroker(trial, partitions);
      length =
          takeOffline(
              trial,
              partitions,
              () -> {
                offline = Instant.now();
                trial.letFaultLast(FIRST_HEARTBEAT);
                logSlots(trial);
                trial.service().write(Service.STRUCK, Service.payloadOf(2_000));
                trial.letFaultLast(Duration.ofSeconds(40));
                logSlots(trial);
              });
      for (TopicPartition partition : partitions) {
        Wait.require(
            "a heartbeat that has waited in the producer for " + partition,
            GENEROUS,
            () -> {
              Instant sent = firstSentAfter(admin, partition, offline);
              return sent.isAfter(offline) && sent.isBefore(offline.plus(FIRST_HEARTBEAT));
            });
      }
    }

    private static Instant firstSentAfter(Admin admin, TopicPartition partition, Instant time)
        throws Exception {
      var query = Map.of(partition, OffsetSpec.forTimestamp(time.toEpochMilli()));
      return Instant.ofEpochMilli(
          admin.listOffsets(query).partitionResult(partition).get().timestamp());
    }

    /** Logs what accumulates while the heartbeats wait. */
    private static void logSlots(Trial trial) throws SQLException {
      String slots =
          """
          SELECT format('%s is confirmed to %s, %s bytes behind', slot_name, confirmed_flush_lsn,
            pg_current_wal_lsn() - confirmed_flush_lsn) FROM pg_replication_slots
          """;
      Trial.log(trial.database().texts(slots).toString());
    }
  }

  /**
   * Gives both producers a buffer of 1 MiB, and the struck aggregate 50 further events a second.
   */
  private static final class SmallBuffer {

    static final String TITLE = ", and its events exceed the producer's buffer";

    private static final int BYTES = 1 << 20;
    private static final int EVENT_BYTES = 1_000;
    private static final Duration INTERVAL = Duration.ofMillis(20);

    private SmallBuffer() {}

    static ConnectorFile of(ConnectorFile connector) {
      return connector.with("producer.override.buffer.memory", Integer.toString(BYTES));
    }

    /** Takes the length of the fault. */
    static void overfill(Trial trial) throws SQLException {
      Instant start = Instant.now();
      for (long written = 1; written <= LENGTH.dividedBy(INTERVAL); written++) {
        trial.service().write(Service.STRUCK, Service.payloadOf(EVENT_BYTES));
        Instant next = start.plus(INTERVAL.multipliedBy(written));
        LockSupport.parkNanos(Duration.between(Instant.now(), next).toNanos());
      }
      Trial.log(trial.describe());
    }

    /** Requires that a side has stopped, and logs how many stalled events its producer took. */
    static void requireFull(Trial trial, Side side, Instant stalled) {
      assertThat(trial.deliveredSince(side, Instant.now().minusSeconds(10))).isEmpty();
      List<Service.Commit> passed = trial.deliveredSince(side, stalled);
      assertThat(passed).as("events that have passed the stalled ones").isNotEmpty();
      Instant last = passed.getLast().at();
      long taken =
          trial.service().commits().stream()
              .filter(commit -> commit.at().isBefore(last) && !side.hasDelivered(commit))
              .count();
      Trial.log(
          "%s: the others stopped after %s, behind %d events of the stalled partition"
              .formatted(side.name(), Duration.between(stalled, last), taken));
    }
  }

  private static void moveToFirstBroker(Trial trial, Set<TopicPartition> partitions) {
    FirstBroker.leadOnly(trial.servers().brokers().admin(), partitions);
    Instant moved = Instant.now();
    Wait.require("events after the move", GENEROUS, () -> trial.haveCaughtUp(moved));
  }

  /** Returns for how long the partitions were offline, which includes the broker's start. */
  private static Duration takeOffline(Trial trial, Set<TopicPartition> partitions, Action meanwhile)
      throws Exception {
    Brokers brokers = trial.servers().brokers();
    KafkaBroker first = brokers.all().get(0);
    first.stop();
    FirstBroker.awaitOffline(brokers.admin(), partitions);
    Instant offline = Instant.now();
    meanwhile.run();
    first.start();
    FirstBroker.awaitLeading(brokers.admin(), partitions);
    return Duration.between(offline, Instant.now());
  }
}
