package org.outboxconnect.it.comparison;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator.ReplaceUnderscores;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;

/**
 * No fault may hurt more than with plain Debezium. Both sides have their default timers. The table
 * of results is written to {@code target/debezium-comparison.md}.
 */
@Tag("extended")
@Timeout(400)
@TestMethodOrder(OrderAnnotation.class)
@DisplayNameGeneration(ReplaceUnderscores.class)
class DebeziumComparisonIT {

  private static final Duration FURTHER_DELAY = Duration.ofSeconds(30);
  private static final Duration RESUMPTION = Duration.ofMinutes(1);
  private static final Path TABLE = Path.of("target", "debezium-comparison.md");
  private static final Path LOGS = Path.of("target", "stack-logs", "DebeziumComparisonIT");

  private static final Servers SERVERS = new Servers();
  private static final List<Result> RESULTS = new ArrayList<>();

  @BeforeAll
  static void startServers() throws Exception {
    SERVERS.start();
  }

  @AfterAll
  static void closeServers() {
    SERVERS.close();
  }

  @Test
  @Order(1)
  void should_hold_only_that_topic_when_it_has_too_few_in_sync_replicas() throws Exception {
    compare(new KafkaFaults.TooFewReplicas());
  }

  @Test
  @Order(2)
  void should_resume_by_itself_when_the_service_of_an_smt_was_down() throws Exception {
    compare(new SmtFaults.ServiceOutage());
  }

  @Test
  @Order(3)
  void should_park_the_event_when_it_always_throws_a_retriable_exception() throws Exception {
    compare(new SmtFaults.PoisonedEvent());
  }

  @Test
  @Order(4)
  void should_resume_by_itself_when_the_acls_were_missing() throws Exception {
    compare(new KafkaFaults.MissingAcls());
  }

  @Test
  @Order(5)
  void should_hold_nothing_when_the_brokers_restart_in_turn() throws Exception {
    compare(new KafkaFaults.RollingRestart());
  }

  @Test
  @Order(6)
  void should_continue_on_another_worker_when_one_is_killed() throws Exception {
    compare(new WorkerFaults.KilledWorker());
  }

  @Test
  @Order(7)
  void should_continue_on_another_worker_when_one_freezes() throws Exception {
    compare(new WorkerFaults.FrozenWorker());
  }

  @Test
  @Order(8)
  void should_resume_by_itself_when_the_database_restarts() throws Exception {
    compare(new DatabaseFaults.DatabaseRestart());
  }

  @Test
  @Order(9)
  void should_park_the_event_when_it_is_oversized() throws Exception {
    compare(new KafkaFaults.OversizedEvent());
  }

  @Test
  @Order(10)
  void should_resume_by_itself_when_a_topic_is_deleted() throws Exception {
    compare(new KafkaFaults.DeletedTopic());
  }

  @Test
  @Order(11)
  void should_recover_with_one_command_when_the_slot_is_lost() throws Exception {
    compare(new DatabaseFaults.LostSlot());
  }

  private static void compare(Situation situation) throws Exception {
    try (Trial trial = new Trial(SERVERS, situation)) {
      Result result = trial.run();
      Trial.log(result.toString());
      RESULTS.add(result);
      Files.writeString(TABLE, Result.table(RESULTS));
      requireNoWorse(result.ours(), result.debezium(), trial.softly());
    } finally {
      SERVERS.copyLogsTo(LOGS); // They explain the figures, also of a test that has passed.
    }
  }

  private static void requireNoWorse(Outcome ours, Outcome debezium, SoftAssertions softly) {
    softly.assertThat(ours.lost()).as("lost events").isLessThanOrEqualTo(debezium.lost());
    softly
        .assertThat(ours.commands())
        .as("commands")
        .hasSizeLessThanOrEqualTo(debezium.commands().size());
    softly
        .assertThat(ours.healthyDelay())
        .as("longest delay of the healthy topic")
        .isLessThanOrEqualTo(debezium.healthyDelay().plus(FURTHER_DELAY));
    softly.assertThat(ours.disorder()).as("order of first deliveries").isEmpty();
    softly.assertThat(ours.resumedAfter()).as("time to resume").isLessThanOrEqualTo(RESUMPTION);
    softly.assertAll();
  }
}
