package org.outboxconnect.it.comparison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclOperation;
import org.assertj.core.api.SoftAssertions;
import org.outboxconnect.it.cdc.Acls;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.Wait;

/** The situations in which Kafka does not accept records. */
final class KafkaFaults {

  private KafkaFaults() {}

  static final class TooFewReplicas implements Situation {

    @Override
    public String title() {
      return "One topic has `min.insync.replicas=3`, and a broker stops for 45 s";
    }

    @Override
    public HealthyPartitions healthyPartitions() {
      return HealthyPartitions.NONE;
    }

    @Override
    public Map<String, String> affectedTopicSettings() {
      return Map.of("min.insync.replicas", "3");
    }

    @Override
    public void strike(Trial trial) throws Exception {
      Brokers brokers = trial.servers().brokers();
      KafkaBroker broker = brokers.all().get(2);
      broker.stop();
      brokers.awaitInSyncReplicas(2);
      Instant stopped = Instant.now();
      trial.letFaultLast(Duration.ofSeconds(45));
      for (Side side : trial.sides()) {
        assertThat(types(trial.deliveredSince(side, stopped))).doesNotContain(Service.AFFECTED);
      }
      requireOnlyAffectedTopicHeld(trial, stopped);
      broker.start();
      brokers.awaitInSyncReplicas(3);
    }

    private static void requireOnlyAffectedTopicHeld(Trial trial, Instant stopped)
        throws SQLException {
      SoftAssertions softly = trial.softly();
      String topic = trial.ours().affectedTopic();
      softly
          .assertThat(trial.database().texts("SELECT DISTINCT topic FROM outbox_held"))
          .as("held topics")
          .containsExactly(topic);
      softly
          .assertThat(trial.database().texts("SELECT concat(problem) FROM outbox_status").get(0))
          .as("outbox_status.problem")
          .contains(topic);
      softly
          .assertThat(types(trial.deliveredSince(trial.ours(), stopped.plusSeconds(35))))
          .as("topics that we deliver to in the last ten seconds of the fault")
          .contains(Service.HEALTHY);
    }

    private static Set<String> types(List<Service.Commit> commits) {
      return commits.stream().map(commit -> commit.aggregate().type()).collect(Collectors.toSet());
    }
  }

  /** All clients share one principal, so a denial of every operation stands for missing ACLs. */
  static final class MissingAcls implements Situation {

    @Override
    public String title() {
      return "The ACLs of all event and heartbeat topics are missing for 35 s";
    }

    @Override
    public HealthyPartitions healthyPartitions() {
      return HealthyPartitions.NONE;
    }

    @Override
    public void strike(Trial trial) throws Exception {
      Admin admin = trial.servers().brokers().admin();
      for (Side side : trial.sides()) {
        for (String topic :
            List.of(side.affectedTopic(), side.topic(Service.HEALTHY), side.heartbeatTopic())) {
          Acls.deny(admin, topic, AclOperation.ALL);
        }
      }
      trial.letFaultLast(Duration.ofSeconds(35));
      for (Side side : trial.sides()) {
        assertThat(trial.deliveredSince(side, Instant.now().minusSeconds(30))).isEmpty();
      }
      Acls.allowAll(admin);
    }
  }

  static final class RollingRestart implements Situation {

    @Override
    public String title() {
      return "The three brokers restart in turn";
    }

    @Override
    public void strike(Trial trial) {
      Brokers brokers = trial.servers().brokers();
      for (KafkaBroker broker : brokers.all()) {
        broker.stop();
        brokers.awaitInSyncReplicas(2);
        broker.start();
        brokers.awaitInSyncReplicas(3);
      }
    }

    @Override
    public void verify(Trial trial) throws SQLException {
      trial
          .softly()
          .assertThat(
              trial.database().texts("SELECT coalesce(sum(added), 0) FROM outbox_held_slots"))
          .as("events that were ever held")
          .containsExactly("0");
    }
  }

  /**
   * The topic has a low limit, because our write functions refuse an event above Kafka's default.
   * Both operators raise the limit.
   */
  static final class OversizedEvent implements Situation {

    private static final String LIMIT = "max.message.bytes";

    private UUID oversized;

    @Override
    public String title() {
      return "An event exceeds its topic's `max.message.bytes`";
    }

    @Override
    public HealthyPartitions healthyPartitions() {
      return HealthyPartitions.OTHERS;
    }

    @Override
    public Map<String, String> affectedTopicSettings() {
      return Map.of(LIMIT, "500000");
    }

    @Override
    public void strike(Trial trial) throws Exception {
      oversized = trial.service().write(Service.STRUCK, Service.payloadOf(600_000));
      Wait.require(
          "both sides to refuse the event",
          GENEROUS,
          () -> trial.database().isParked(oversized) && trial.debezium().hasFailed());
    }

    @Override
    public Runbook ourRunbook(Trial trial) {
      Database database = trial.database();
      Action retry = () -> database.outboxctl("parked retry " + oversized);
      return new Runbook(
          () -> database.isParked(oversized),
          raiseLimit(trial, trial.ours()),
          () -> trial.ours().operator().command("retry the event", retry));
    }

    @Override
    public Runbook debeziumRunbook(Trial trial) {
      Side side = trial.debezium();
      return new Runbook(side::hasFailed, raiseLimit(trial, side), Runbook.restartTask(side));
    }

    private static Action raiseLimit(Trial trial, Side side) {
      Action raise = () -> trial.servers().brokers().set(side.affectedTopic(), LIMIT, "1000000");
      return () -> side.operator().command("raise the limit", raise);
    }
  }

  /** The consumers have read everything before, so no event is deleted with the topic. */
  static final class DeletedTopic implements Situation {

    @Override
    public String title() {
      return "A topic is deleted";
    }

    @Override
    public HealthyPartitions healthyPartitions() {
      return HealthyPartitions.NONE;
    }

    @Override
    public void strike(Trial trial) throws Exception {
      trial.service().pauseDuring(() -> delete(trial));
    }

    private static void delete(Trial trial) throws Exception {
      Brokers brokers = trial.servers().brokers();
      Wait.require("all events", GENEROUS, () -> trial.haveDelivered(trial.service().commits()));
      List<String> topics = trial.sides().stream().map(Side::affectedTopic).toList();
      brokers.admin().deleteTopics(topics).all().get();
      for (Side side : trial.sides()) {
        Wait.require("the deletion", GENEROUS, () -> !brokers.has(side.affectedTopic()));
        side.arrivals(Service.AFFECTED).rewind();
      }
    }

    /** The task stays RUNNING and waits for the topic, which only a new task creates. */
    @Override
    public Runbook debeziumRunbook(Trial trial) {
      Side side = trial.debezium();
      return new Runbook(
          () -> !trial.servers().brokers().has(side.affectedTopic()) || side.hasFailed(),
          Runbook.restartTask(side));
    }
  }
}
