package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.it.cdc.Parking.Refusal;
import org.outboxconnect.stack.connect.ConnectCluster;

/** A broker with ACLs that keep the worker from writing to one topic. */
@Tag("extended")
class DeniedTopicIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline(Acls::enable);

  @Test
  void should_name_the_topic_when_an_acl_denies_it_and_lose_nothing_once_it_is_allowed()
      throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    PIPELINE.stack().broker().createTopic("Denied.events", 1);
    try (Admin admin = faults.admin();
        TopicReader good = PIPELINE.reader("Good.events");
        TopicReader denied = PIPELINE.reader("Denied.events")) {
      Acls.deny(admin, "Denied.events", AclOperation.WRITE);
      PIPELINE.create(CdcPipeline.failing(PIPELINE.packagedConnector()));
      write("Good", "before");
      good.await(1);

      write("Denied", "one");
      write("Good", "after");
      assertThat(PIPELINE.awaitFailure()).contains("TopicAuthorizationException", "Denied.events");
      PIPELINE.awaitStatus("publish_errors = 2 AND last_publish_error ~ 'rejected.*Denied.events'");

      Acls.allowAll(admin);
      PIPELINE.rest().restartTasks(CdcPipeline.CONNECTOR);
      denied.awaitKey("one");
      good.awaitKey("after");
    }
  }

  @Test
  void should_skip_and_report_a_test_event_that_would_block_either_relay() throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    PIPELINE.stack().broker().createTopic("outboxctl-test.events", 1);
    try (Admin admin = faults.admin();
        TopicReader streamed = PIPELINE.reader("Tested.events");
        TopicReader polled = PIPELINE.reader("Tested.polled")) {
      Acls.deny(admin, "outboxctl-test.events", AclOperation.WRITE);
      Acls.deny(admin, "outboxctl-test.polled", AclOperation.ALL);
      PIPELINE.create(faults.polling());
      faults.append("outboxctl-test", "install", 1, 1, 10);
      faults.append("Tested", "after", 1, 1, 10);
      polled.awaitKey("after");
      PIPELINE.awaitStatus("last_publish_error ~ 'skipped.*outboxctl-test.polled'");

      faults.switchToCdc();
      PIPELINE.createConnector();
      write("outboxctl-test", "install");
      write("Tested", "after");
      streamed.awaitKey("after");
      PIPELINE.awaitStatus("last_publish_error ~ 'skipped.*outboxctl-test.events'");
      PIPELINE.awaitSettled();
    }
  }

  /** The broker refuses a topic without WRITE, and the producer one without DESCRIBE. */
  @Test
  void should_park_nothing_and_resume_polling_in_order_when_topics_are_denied_for_a_while()
      throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    for (String type : List.of("Revoked", "Hidden", "Open")) {
      PIPELINE.stack().broker().createTopic(type + ".polled", 1);
    }
    PIPELINE.create(TopicFaults.withoutTopicCreation(faults.polling()).with("park.attempts", "1"));
    try (Admin admin = faults.admin();
        TopicReader revoked = PIPELINE.reader("Revoked.polled");
        TopicReader hidden = PIPELINE.reader("Hidden.polled");
        TopicReader open = PIPELINE.reader("Open.polled")) {
      faults.append("Revoked", "a", 1, 1, 10);
      revoked.await(1);
      Acls.deny(admin, "Revoked.polled", AclOperation.WRITE);
      Acls.deny(admin, "Hidden.polled", AclOperation.ALL);
      faults.append("Revoked", "a", 2, 2, 51_000); // could also be too large
      faults.append("Revoked", "b", 3, 20, 10);
      faults.append("Revoked", "a", 21, 30, 10);
      faults.append("Hidden", "a", 1, 10, 10);

      PIPELINE.awaitStatus("publish_errors >= 6");
      faults.append("Open", "a", 1, 1, 10);
      open.await(1);
      assertThat(PIPELINE.texts("SELECT state FROM outbox_parked")).isEmpty();
      PIPELINE.awaitStatus("last_publish_error ~ 'TopicAuthorizationException'");

      Acls.allowAll(admin);
      assertThat(TopicFaults.numbers(revoked, 30)).hasSize(30).isSorted();
      assertThat(TopicFaults.numbers(hidden, 10)).hasSize(10).isSorted();
      assertThat(PIPELINE.texts("SELECT state FROM outbox_parked")).isEmpty();
    }
  }

  @Test
  void should_hold_a_polled_topic_that_connect_may_not_describe() throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    PIPELINE.stack().broker().createTopic("Secret.polled", 1);
    try (Admin admin = faults.admin();
        TopicReader secret = PIPELINE.reader("Secret.polled");
        TopicReader known = PIPELINE.reader("Known.polled")) {
      Acls.deny(admin, "Secret.polled", AclOperation.ALL);
      PIPELINE.create(faults.polling());
      faults.append("Secret", "a", 1, 2, 10);
      faults.append("Known", "a", 1, 1, 10);

      known.await(1);
      PIPELINE.awaitStatus(
          "parked_events = 0 AND last_publish_error ~ 'Secret.polled.*Authorization'");

      Acls.allowAll(admin);
      assertThat(TopicFaults.numbers(secret, 2)).hasSize(2).isSorted();
    }
  }

  @ParameterizedTest(name = "exactly-once: {0}")
  @ValueSource(booleans = {false, true})
  void should_resume_after_the_event_and_heartbeat_topics_were_denied(boolean isExactlyOnce)
      throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    String type = "Locked" + isExactlyOnce;
    Map<String, String> settings =
        Map.of("exactly.once.source.support", isExactlyOnce ? "enabled" : "disabled");
    try (Admin admin = faults.admin();
        FurtherWorker worker = new FurtherWorker(PIPELINE, "locked-" + isExactlyOnce, settings);
        ConnectCluster cluster = worker.start();
        TopicReader reader = PIPELINE.reader(type + ".events")) {
      cluster
          .rest()
          .create(
              new Parking(PIPELINE)
                  .connector(isExactlyOnce ? "outbox-cdc-exactly-once.json" : "outbox-cdc.json")
                  .with("database.password", CdcPipeline.PASSWORD));
      faults.append(type, "a", 1, 1, 10);
      reader.await(1);

      Acls.deny(admin, "__debezium-heartbeat.outbox", AclOperation.ALL);
      Acls.deny(admin, type + ".events", AclOperation.ALL);
      // A successor fails differently, because Connect first describes each topic.
      PIPELINE.awaitStatus("publish_errors >= 2 AND last_publish_error ~ 'heartbeat.outbox'");
      faults.append(type, "a", 2, 10, 10);
      Acls.allowAll(admin);

      Parking.requireInOrder(reader, Parking.numbers(1, 10));
    }
  }

  @Test
  void should_park_nothing_and_restart_polling_when_the_denial_aborts_its_transaction()
      throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    PIPELINE.stack().broker().createTopic("Aborted.polled", 1);
    faults.append("Aborted", "a", 1, 1, 51_000);
    faults.append("Aborted", "a", 2, 3, 10);
    try (Admin admin = faults.admin();
        FurtherWorker worker =
            new FurtherWorker(
                PIPELINE, "aborted", Map.of("exactly.once.source.support", "enabled"));
        ConnectCluster exactlyOnce = worker.start();
        TopicReader reader = PIPELINE.reader("Aborted.polled")) {
      Acls.deny(admin, "Aborted.polled", AclOperation.WRITE);
      exactlyOnce.rest().create(faults.polling().with("database.password", CdcPipeline.PASSWORD));
      PIPELINE.awaitStatus("publish_errors >= 2");

      Acls.allowAll(admin);
      assertThat(TopicFaults.numbers(reader, 3)).containsExactly(1, 2, 3);
      assertThat(PIPELINE.texts("SELECT state FROM outbox_parked")).isEmpty();
    }
  }

  @Test
  void should_hold_only_the_events_of_a_denied_topic_and_send_them_in_order_once_it_is_allowed()
      throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    Parking parking = new Parking(PIPELINE);
    PIPELINE.stack().broker().createTopic("Held.events", 1);
    try (Admin admin = faults.admin();
        TopicReader held = PIPELINE.reader("Held.events");
        TopicReader free = PIPELINE.reader("Free.events")) {
      Acls.deny(admin, "Held.events", AclOperation.WRITE);
      long starts = parking.taskStartsOfEarlierTests();
      PIPELINE.create(parking.connector("outbox-cdc.json"));
      faults.append("Held", "a", 1, 10, 10);
      faults.append("Held", "b", 11, 20, 10);
      faults.append("Free", "a", 1, 1, 10);

      free.await(1);
      PIPELINE.awaitStatus("problem_code = 'topic_denied' AND problem ~ 'Held.events'");
      parking.awaitHeld(20);
      parking.awaitConfirmation();

      Acls.allowAll(admin);
      faults.append("Held", "a", 21, 21, 10);

      Parking.requireInOrder(held, Parking.numbers(1, 21));
      parking.awaitHeld(0);
      assertThat(parking.taskStarts()).isEqualTo(starts + 1);
    }
  }

  @Test
  void should_park_after_one_restart_and_then_hold_the_topic_when_refusals_cannot_be_predicted()
      throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    Parking parking = new Parking(PIPELINE);
    parking.createCompactedTopic("blind");
    try (Admin admin = faults.admin();
        TopicReader blind = PIPELINE.reader("blind");
        TopicReader other = PIPELINE.reader("Other.events")) {
      Acls.deny(admin, "blind", AclOperation.DESCRIBE_CONFIGS);
      UUID early = parking.writeBacklog("blind", Refusal.TIMESTAMP);
      long starts = parking.taskStartsOfEarlierTests();
      PIPELINE.rest().create(Parking.listing("blind", parking.connector("outbox-cdc.json")));

      parking.awaitParked(early, "InvalidTimestampException");
      Parking.requireInOrder(blind, Refusal.TIMESTAMP.unaffected());
      parking.awaitHeld(Parking.BACKLOG - Refusal.TIMESTAMP.unaffected().size());
      assertThat(parking.taskStarts()).isEqualTo(starts + 2);

      UUID keyless = parking.send(Parking.record("blind", null, 1001, 10));
      parking.awaitParked(keyless, "InvalidRecordException");
      UUID waiting = parking.send(Parking.record("blind", "new", 1002, 10));
      write("Other", "flows");
      other.awaitKey("flows");
      assertThat(PIPELINE.texts("SELECT event_id FROM outbox_held WHERE holds_topic"))
          .containsExactly(keyless.toString());
      assertThat(PIPELINE.texts("SELECT event_id FROM outbox_held")).contains(waiting.toString());

      PIPELINE.run("SELECT outbox_discard('{%s, %s}')".formatted(early, keyless));

      List<Integer> rest = new ArrayList<>(Parking.numbers(1, 1002));
      rest.removeAll(List.of(Parking.REFUSED, 1001));
      Parking.requireInOrder(blind, rest);
      parking.awaitHeld(0);
      assertThat(parking.taskStarts()).isEqualTo(starts + 3);
    }
  }

  private static void write(String type, String key) throws Exception {
    PIPELINE.write(List.of(OutboxEvent.of(type, key, "Happened", "{}")));
  }
}
