package org.outboxconnect.it.comparison;

import java.time.Duration;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The first part of the {@link Comparison}: common faults of Kafka, SMTs, workers and PostgreSQL.
 */
@Tag("extended")
@Timeout(400)
@TestMethodOrder(OrderAnnotation.class)
class DebeziumComparisonIT {

  @RegisterExtension
  static final Comparison COMPARISON = new Comparison(Brokers::withAcls, Duration.ofSeconds(30));

  @Test
  @Order(1)
  void should_hold_only_that_topic_when_it_has_too_few_in_sync_replicas() throws Exception {
    COMPARISON.run(new KafkaFaults.TooFewReplicas());
  }

  @Test
  @Order(2)
  void should_resume_by_itself_when_the_service_of_an_smt_was_down() throws Exception {
    COMPARISON.run(new SmtFaults.ServiceOutage());
  }

  @Test
  @Order(3)
  void should_park_the_event_when_it_always_throws_a_retriable_exception() throws Exception {
    COMPARISON.run(new SmtFaults.PoisonedEvent());
  }

  @Test
  @Order(4)
  void should_resume_by_itself_when_the_acls_were_missing() throws Exception {
    COMPARISON.run(new KafkaFaults.MissingAcls());
  }

  @Test
  @Order(5)
  void should_hold_nothing_when_the_brokers_restart_in_turn() throws Exception {
    COMPARISON.run(new KafkaFaults.RollingRestart());
  }

  @Test
  @Order(6)
  void should_continue_on_another_worker_when_one_is_killed() throws Exception {
    COMPARISON.run(new WorkerFaults.KilledWorker());
  }

  @Test
  @Order(7)
  void should_continue_on_another_worker_when_one_freezes() throws Exception {
    COMPARISON.run(new WorkerFaults.FrozenWorker());
  }

  @Test
  @Order(8)
  void should_resume_by_itself_when_the_database_restarts() throws Exception {
    COMPARISON.run(new DatabaseFaults.DatabaseRestart());
  }

  @Test
  @Order(9)
  void should_park_the_event_when_it_is_oversized() throws Exception {
    COMPARISON.run(new KafkaFaults.OversizedEvent());
  }

  @Test
  @Order(10)
  void should_resume_by_itself_when_a_topic_is_deleted() throws Exception {
    COMPARISON.run(new KafkaFaults.DeletedTopic());
  }
}
