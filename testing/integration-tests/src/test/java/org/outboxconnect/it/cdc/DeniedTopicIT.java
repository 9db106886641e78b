package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator.ReplaceUnderscores;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.process.Wait;

/** A broker with ACLs that keep the worker from writing to one topic. */
@Tag("ci")
@DisplayNameGeneration(ReplaceUnderscores.class)
class DeniedTopicIT {

  private static final String ANONYMOUS = "User:ANONYMOUS";

  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(
          builder ->
              builder
                  .brokerSetting(
                      "authorizer.class.name",
                      "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
                  .brokerSetting("allow.everyone.if.no.acl.found", "true"));

  @Test
  void should_name_the_topic_when_an_acl_denies_it_and_lose_nothing_once_it_is_allowed()
      throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    PIPELINE.stack().broker().createTopic("Denied.events", 1);
    try (Admin admin = faults.admin();
        TopicReader good = PIPELINE.reader("Good.events");
        TopicReader denied = PIPELINE.reader("Denied.events")) {
      deny(admin, "Denied.events", AclOperation.WRITE);
      PIPELINE.createConnector();
      write("Good", "before");
      good.await(1);

      write("Denied", "one");
      write("Good", "after");
      assertThat(PIPELINE.awaitFailure()).contains("TopicAuthorizationException", "Denied.events");
      PIPELINE.awaitStatus("publish_errors = 1 AND last_publish_error ~ 'rejected.*Denied.events'");

      admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get();
      PIPELINE.rest().restartTask(CdcPipeline.CONNECTOR, 0);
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
      deny(admin, "outboxctl-test.events", AclOperation.WRITE);
      deny(admin, "outboxctl-test.polled", AclOperation.ALL);
      PIPELINE.createConnector();
      write("outboxctl-test", "install");
      write("Tested", "after");
      streamed.awaitKey("after");
      PIPELINE.awaitStatus("last_publish_error ~ 'skipped.*outboxctl-test.events'");

      PIPELINE.create(faults.polling());
      faults.append("outboxctl-test", "install", 1, 1, 10);
      faults.append("Tested", "after", 1, 1, 10);
      polled.awaitKey("after");
      PIPELINE.awaitStatus("last_publish_error ~ 'skipped.*outboxctl-test.polled'");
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
      deny(admin, "Revoked.polled", AclOperation.WRITE);
      deny(admin, "Hidden.polled", AclOperation.ALL);
      faults.append("Revoked", "a", 2, 2, 51_000); // could also be too large
      faults.append("Revoked", "b", 3, 20, 10);
      faults.append("Revoked", "a", 21, 30, 10);
      faults.append("Hidden", "a", 1, 10, 10);

      PIPELINE.awaitStatus("publish_errors >= 6");
      faults.append("Open", "a", 1, 1, 10);
      open.await(1);
      assertThat(PIPELINE.texts("SELECT state FROM outbox_parked")).isEmpty();
      PIPELINE.awaitStatus("last_publish_error ~ 'TopicAuthorizationException'");

      admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get();
      assertThat(TopicFaults.numbers(revoked, 30)).hasSize(30).isSorted();
      assertThat(TopicFaults.numbers(hidden, 10)).hasSize(10).isSorted();
      assertThat(PIPELINE.texts("SELECT state FROM outbox_parked")).isEmpty();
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
      deny(admin, "Aborted.polled", AclOperation.WRITE);
      exactlyOnce.rest().create(faults.polling().with("database.password", CdcPipeline.PASSWORD));
      PIPELINE.awaitStatus("publish_errors >= 2");

      admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get();
      assertThat(TopicFaults.numbers(reader, 3)).containsExactly(1, 2, 3);
      assertThat(PIPELINE.texts("SELECT state FROM outbox_parked")).isEmpty();
    }
  }

  /** Returns once the broker applies the ACL. */
  private static void deny(Admin admin, String topic, AclOperation operation) throws Exception {
    List<AclBinding> acls =
        List.of(
            acl(topic, operation, AclPermissionType.DENY),
            acl(topic, AclOperation.ALL, AclPermissionType.ALLOW));
    admin.createAcls(acls).all().get();
    Wait.require(
        "the ACLs",
        CdcPipeline.GENEROUS,
        () -> admin.describeAcls(AclBindingFilter.ANY).values().get().containsAll(acls));
  }

  private static AclBinding acl(
      String topic, AclOperation operation, AclPermissionType permission) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
        new AccessControlEntry(ANONYMOUS, "*", operation, permission));
  }

  private static void write(String type, String key) throws Exception {
    PIPELINE.write(List.of(OutboxEvent.of(type, key, "Happened", "{}")));
  }
}
