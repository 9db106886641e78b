package org.outboxconnect.it.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.relay.internal.engine.Partition;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;

/** Embedded relays whose link to Kafka, or one of whose partitions, fails. */
@Tag("extended")
@Timeout(240)
@SuppressWarnings({"try", "UnusedVariable"}) // relays work in the background
class KafkaFaultsIT {

  private static final int DETOUR_PORT = FreePorts.next();
  private static final TcpProxy LINK = TcpProxy.to("127.0.0.1", DETOUR_PORT);
  private static final WorkFolder FOLDER = WorkFolder.create();
  private static KafkaBroker broker;

  @AutoClose private final TestDatabase database = new TestDatabase(SqlProduct.H2).installed();
  private final OutboxAdmin outbox = database.admin.outbox("outbox");

  @BeforeAll
  static void startCluster() {
    broker =
        KafkaBroker.builder()
            .nodes(3)
            .setting("cluster.id", "YW5vdGhlci1jbHVzdGVyMQ")
            .detour(DETOUR_PORT, "127.0.0.1:" + LINK.port(), null)
            .start(FOLDER);
  }

  @AfterAll
  static void stopCluster() {
    broker.close();
    LINK.close();
    FOLDER.close();
  }

  @AfterEach
  void restoreLink() {
    LINK.restore();
  }

  @Test
  void should_leave_its_buckets_to_a_peer_while_only_it_cannot_reach_kafka() throws Exception {
    createTopic("cut", 1);
    try (OutboxRelay isolated = relay("127.0.0.1:" + LINK.port());
        OutboxRelay peer = relay(broker.bootstrapServers())) {
      Wait.require(
          "both relays",
          TestDatabase.PATIENCE,
          () -> isolated.health().buckets() == 32 && peer.health().buckets() == 32);

      assertThat(LINK.cut()).isPositive();
      write("cut", 200, 1);

      Wait.require(
          "the peer to deliver", Duration.ofSeconds(60), () -> outbox.status().waiting() == 0);
      assertThat(peer.health().buckets()).isEqualTo(64);
      LINK.restore();
      Wait.require("its return", TestDatabase.PATIENCE, () -> isolated.health().buckets() == 32);
    }
  }

  /** The events take longer than the producer's delivery timeout. */
  @Test
  void should_send_few_duplicates_over_a_slow_link() throws Exception {
    createTopic("slow", 1);
    write("slow", 90, 9_000);
    LINK.throttle(20_000);

    try (OutboxRelay relay = relay("127.0.0.1:" + LINK.port());
        TopicReader reader = new TopicReader(broker.bootstrapServers(), "slow.events")) {
      Wait.require("delivery", Duration.ofMinutes(3), () -> outbox.status().waiting() == 0);
      database.write(OutboxEvent.of("slow", "last", "Happened", "0"));

      assertThat(reader.awaitKey("last")).hasSizeBetween(91, 99);
    }
  }

  @Test
  void should_hold_only_the_events_of_a_partition_without_a_leader() throws Exception {
    createTopic("split", 1, 3);
    createTopic("other", 1);
    KafkaBroker third = broker.cluster().get(2);
    try (OutboxRelay relay = relay(broker.bootstrapServers())) {
      write("split", 10, 1);
      Wait.require("delivery", TestDatabase.PATIENCE, () -> outbox.status().waiting() == 0);
      third.stop();

      int events = 20_000; // more than the window
      write("split", events, 1);
      write("other", 10, 1);

      long leaderless =
          IntStream.range(0, events)
              .filter(n -> Partition.of("k" + n % 50, 2).index() == 1)
              .count();
      Wait.require(
          "all others, before the producer's timeout",
          Duration.ofSeconds(25),
          () -> outbox.status().waiting() == leaderless);
      assertThat(relay.health().problem()).contains("split.events partition 1");

      third.start();
      Wait.require("the rest", TestDatabase.PATIENCE, () -> outbox.status().waiting() == 0);
      Map<String, List<Integer>> expected =
          IntStream.range(0, events).boxed().collect(Collectors.groupingBy(n -> "k" + n % 50));
      try (TopicReader reader = new TopicReader(broker.bootstrapServers(), "split.events")) {
        assertThat(AnySqlDatabaseIT.firstDeliveries(reader.awaitFirsts(expected)))
            .isEqualTo(expected);
      }
    }
  }

  @Test
  void should_refuse_a_relay_for_another_kafka_cluster() {
    try (OutboxRelay first = relay(broker.bootstrapServers())) {
      Wait.require("its buckets", TestDatabase.PATIENCE, () -> first.health().buckets() == 64);

      assertThatThrownBy(() -> relay(TestDatabase.broker().bootstrapServers()))
          .hasMessageContaining("another Kafka cluster");
      relay(broker.bootstrapServers()).close();
    }
  }

  private OutboxRelay relay(String bootstrapServers) {
    return OutboxRelay.builder()
        .dataSource(database.pool)
        .kafka(Map.of("bootstrap.servers", bootstrapServers))
        .start();
  }

  /** With one partition on each of these nodes. */
  private static void createTopic(String type, int... nodes) throws Exception {
    Map<Integer, List<Integer>> replicas =
        IntStream.range(0, nodes.length)
            .boxed()
            .collect(
                Collectors.toMap(partition -> partition, partition -> List.of(nodes[partition])));
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()))) {
      admin
          .createTopics(
              List.of(
                  new NewTopic(type + ".events", replicas)
                      .configs(Map.of("min.insync.replicas", "1"))))
          .all()
          .get();
    }
  }

  private void write(String type, int count, int padding) throws SQLException {
    database.write(
        IntStream.range(0, count)
            .mapToObj(
                n -> OutboxEvent.of(type, "k" + n % 50, "Happened", n + " ".repeat(padding - 1)))
            .toArray(OutboxEvent[]::new));
  }
}
