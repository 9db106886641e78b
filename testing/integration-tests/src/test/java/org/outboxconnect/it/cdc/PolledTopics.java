package org.outboxconnect.it.cdc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.kafka.KafkaBroker;

/**
 * A polling connector with a healthy and an affected topic, on three brokers. One partition of the
 * affected topic is only on the first broker, so that a fault of that broker stalls it.
 */
final class PolledTopics implements AutoCloseable {

  private static final int PARTITIONS = 6;
  private static final List<String> AGGREGATES =
      IntStream.range(0, 18).mapToObj(n -> "o-" + n).toList();

  private final String affected = "affected" + UUID.randomUUID();
  private final String healthy = "healthy" + UUID.randomUUID();
  private final CdcPipeline pipeline;
  private final TopicFaults faults;
  private final Admin admin;
  private final TopicReader ofAffected;
  private final TopicReader ofHealthy;
  private final TopicPartition stalled;
  private final List<String> stalledAggregates;

  /** The numbers of the affected topic's events that wait until the fault ends. */
  private final List<Integer> waiting = new ArrayList<>();

  private int affectedEvents;
  private int healthyEvents;

  /** Returns when the connector has delivered an event of each aggregate. */
  PolledTopics(CdcPipeline pipeline, UnaryOperator<ConnectorFile> settings) throws Exception {
    this.pipeline = pipeline;
    pipeline.stack().broker().cluster().stream()
        .filter(broker -> !broker.alive())
        .forEach(KafkaBroker::start);
    faults = new TopicFaults(pipeline);
    admin = faults.admin();
    for (String type : List.of(affected, healthy)) {
      admin
          .createTopics(List.of(new NewTopic(type + ".events", PARTITIONS, (short) 3)))
          .all()
          .get();
    }
    ofAffected = pipeline.reader(affected + ".events");
    ofHealthy = pipeline.reader(healthy + ".events");
    pipeline.rest().create(settings.apply(pipeline.packagedConnector("outbox-polling.json")));
    for (String aggregate : AGGREGATES) {
      append(aggregate, 1);
    }
    List<ConsumerRecord<byte[], byte[]>> records = ofAffected.await(AGGREGATES.size());
    // If an SMT has changed the keys, stall a partition that an aggregate's ID does not lead to.
    int partition =
        records.stream()
            .filter(record -> record.partition() != partitionOf(aggregateOf(record)))
            .findFirst()
            .orElse(records.get(0))
            .partition();
    stalled = new TopicPartition(affected + ".events", partition);
    stalledAggregates =
        records.stream()
            .filter(record -> record.partition() == stalled.partition())
            .map(PolledTopics::aggregateOf)
            .toList();
    FirstBroker.leadOnly(admin, Set.of(stalled));
    append(stalledAggregates.get(0), 1);
    appendForHealthyPartitions();
    requireAllInOrder();
  }

  /** The IDs of the aggregates whose records have arrived in the stalled partition. */
  List<String> stalledAggregates() {
    return stalledAggregates;
  }

  boolean isKeyOfStalledPartition(String key) {
    return partitionOf(key) == stalled.partition();
  }

  private static int partitionOf(String key) {
    return Utils.toPositive(Utils.murmur2(key.getBytes(UTF_8))) % PARTITIONS;
  }

  private static String aggregateOf(ConsumerRecord<byte[], byte[]> firstEvent) {
    return AGGREGATES.get(Parking.number(firstEvent) - 1);
  }

  void takePartitionOffline() {
    pipeline.stack().broker().stop();
    FirstBroker.awaitOffline(admin, Set.of(stalled));
  }

  void bringPartitionBack() {
    pipeline.stack().broker().start();
  }

  void appendForEveryAggregate() throws SQLException {
    for (String aggregate : stalledAggregates) {
      appendWaiting(aggregate, 2);
    }
    appendForHealthyPartitions();
  }

  void appendForStalledPartition(int events) throws SQLException {
    appendWaiting(stalledAggregates.get(0), events);
  }

  /** Appends an event for each other aggregate of the affected topic, then one for the healthy. */
  void appendForHealthyPartitions() throws SQLException {
    for (String aggregate : AGGREGATES) {
      if (!stalledAggregates.contains(aggregate)) {
        append(aggregate, 1);
      }
    }
    healthyEvents++;
    faults.append(healthy, "a", healthyEvents, healthyEvents, 10);
  }

  private void appendWaiting(String aggregate, int events) throws SQLException {
    waiting.addAll(Parking.numbers(affectedEvents + 1, affectedEvents + events));
    append(aggregate, events);
  }

  private void append(String aggregate, int events) throws SQLException {
    faults.append(affected, aggregate, affectedEvents + 1, affectedEvents + events, 10);
    affectedEvents += events;
  }

  boolean isHealthyTopicPublished() {
    return ofHealthy.end() >= healthyEvents;
  }

  void requireHealthyTopic() {
    Parking.requireInOrder(ofHealthy, Parking.numbers(1, healthyEvents));
  }

  /** Exactly the events of the stalled partition are missing. */
  void requireAllButStalledPartition() {
    assertThat(waiting).isNotEmpty();
    requireHealthyTopic();
    Parking.requireInOrder(
        ofAffected,
        Parking.numbers(1, affectedEvents).stream().filter(n -> !waiting.contains(n)).toList());
  }

  void requireAllInOrder() {
    requireHealthyTopic();
    Parking.requireInOrder(ofAffected, Parking.numbers(1, affectedEvents));
  }

  @Override
  public void close() throws SQLException {
    ofAffected.close();
    ofHealthy.close();
    admin.close();
    if (!pipeline.stack().broker().alive()) {
      bringPartitionBack();
    }
    faults.removeRelays();
  }
}
