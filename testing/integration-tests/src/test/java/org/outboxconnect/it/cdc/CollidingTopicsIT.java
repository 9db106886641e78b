package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/** Kafka cannot have two topics whose names differ only in dots and underscores. */
@Tag("extended")
class CollidingTopicsIT {

  private static final String POLICY = "transforms.guard.on.violation";

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @Test
  void should_fail_at_the_second_spelling_or_quarantine_it() throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    PIPELINE.stack().broker().createTopic("older_type.events", 1);
    ConnectorFile failing = CdcPipeline.failing(PIPELINE.packagedConnector());
    PIPELINE.create(failing);
    try (TopicReader events = PIPELINE.reader("order.item.events");
        TopicReader quarantine = PIPELINE.reader("outbox.quarantine")) {
      faults.append("order.item", "a", 1, 1, 10);
      events.await(1);
      PIPELINE.reconfigure(failing); // the task starts after that event
      faults.append("order_item", "a", 2, 2, 10);
      assertThat(PIPELINE.awaitFailure()).contains("[order.item.events]", "on.violation=park");

      PIPELINE.reconfigure(PIPELINE.packagedConnector().with(POLICY, "quarantine"));
      faults.append("older.type", "a", 3, 3, 10);
      faults.append("order.item", "a", 4, 4, 10);

      assertThat(TopicFaults.numbers(events, 4)).containsExactly(1, 4);
      assertThat(TopicFaults.numbers(quarantine, 3)).endsWith(2, 3);
    }
  }

  @Test
  void should_get_past_the_second_spelling_by_the_hint_when_the_task_cannot_list_topics()
      throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    ConnectorFile connector = PIPELINE.packagedConnector("outbox-cdc-no-overrides.json");
    PIPELINE.create(connector);
    faults.append("line.item", "a", 11, 11, 10);
    faults.append("line_item", "a", 12, 12, 10);
    faults.append("line.item", "a", 13, 13, 10);
    assertThat(PIPELINE.awaitFailure()).contains("aggregate.types", "on.violation=quarantine");

    PIPELINE.reconfigure(
        connector.with(POLICY, "quarantine").with("transforms.guard.aggregate.types", "line.item"));

    try (TopicReader events = PIPELINE.reader("line.item.events");
        TopicReader quarantine = PIPELINE.reader("outbox.quarantine")) {
      assertThat(TopicFaults.numbers(events, 13)).containsExactly(11, 13);
      assertThat(TopicFaults.numbers(quarantine, 12)).contains(12);
    }
  }

  @Test
  void should_park_the_second_spelling_until_the_other_topic_is_deleted() throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    PIPELINE.stack().broker().createTopic("order.item.polled", 1);
    faults.append("order_item", "a", 1, 1, 10);
    faults.append("other", "a", 2, 2, 10);
    PIPELINE.rest().create(faults.polling());

    try (var admin = faults.admin();
        TopicReader other = PIPELINE.reader("other.polled");
        TopicReader second = PIPELINE.reader("order_item.polled")) {
      other.await(1);
      assertThat(PIPELINE.texts("SELECT reason FROM outbox_parked")).containsExactly("topic-name");

      admin.deleteTopics(List.of("order.item.polled")).all().get();
      Wait.require(
          "the released event to be published",
          CdcPipeline.GENEROUS,
          () -> {
            PIPELINE.run("SELECT outbox_release()");
            return PIPELINE.texts("SELECT reason FROM outbox_parked").isEmpty();
          });
      assertThat(TopicFaults.numbers(second, 1)).containsExactly(1);
    }
  }
}
