package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;

@Tag("ci")
class ReplayIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @AutoClose private final Scene scene = new Scene(stack, 1);

  @ParameterizedTest
  @EnumSource
  void should_apply_a_replay_once_and_only_if_it_names_this_consumer(TransactionPer per) {
    String id = UUID.randomUUID().toString();
    String neverArrived = UUID.randomUUID().toString();
    scene.send(0, "a", "original", Map.of("id", id));
    scene.send(0, "a", "for all", Map.of("id", id, "outboxReplayId", "1"));
    replay("for another", id, "2", "billing");
    replay("for us", id, "3", scene.name());
    replay("duplicate", id, "3", scene.name());
    replay("for us again", id, "4", scene.name());
    replay("first arrival", neverArrived, "4", scene.name());
    scene.send(0, "a", "late original", Map.of("id", neverArrived));
    copyForBilling("copy of a discarded event", scene.topic());
    copyForBilling("copy in a mirror", "elsewhere");
    replay("row for another", UUID.randomUUID().toString(), "6", "billing");
    scene.send("a", "last");
    scene.flush();

    scene.start(scene.builder().transactionPer(per));

    scene.awaitEffects(5);
    assertThat(scene.effects())
        .containsExactly("original", "for us", "for us again", "first arrival", "last");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_drop_the_follow_ups_of_exactly_the_events_that_it_has_applied(boolean takesBatches)
      throws SQLException {
    String outbox = "follow_ups_" + takesBatches;
    SchemaMigrator.migrate(stack.dataSource(), SchemaScripts.OUTBOX, outbox);
    OutboxWriter writer =
        OutboxWriter.builder().table(outbox + ".outbox").mode(OutboxMode.RETAINED).build();
    MessageHandler handler =
        (connection, message) -> {
          scene.effect(connection, message);
          writer.append(connection, OutboxEvent.of("stock", message.value(), "Reserved", "{}"));
        };
    AtomicInteger dropped = new AtomicInteger();
    InboxConsumer.Builder builder =
        scene
            .builder()
            .handler(handler)
            .listener(
                new InboxListener() {
                  @Override
                  public void followUpsDropped(int events) {
                    dropped.addAndGet(events);
                  }
                });
    if (takesBatches) {
      builder.batchHandler((connection, messages) -> {
        for (InboxMessage message : messages) {
          handler.handle(connection, message);
        }
      });
    }
    String id = UUID.randomUUID().toString();
    scene.send(0, "a", "original", Map.of("id", id));
    replayWithFollowUps("again", id, "drop");
    replayWithFollowUps("first arrival", UUID.randomUUID().toString(), "drop");
    replayWithFollowUps("published again", id, "publish");
    scene.send("a", "last");
    scene.flush();

    scene.start(builder);

    scene.awaitCommitted(5);
    assertThat(scene.effects()).hasSize(5);
    assertThat(
            stack.query("SELECT aggregate_id FROM %s.outbox ORDER BY position".formatted(outbox)))
        .containsExactly("original", "first arrival", "published again", "last");
    assertThat(dropped).hasValue(1);
  }

  private void replayWithFollowUps(String value, String id, String answer) {
    scene.send(
        0,
        "a",
        value,
        Map.of(
            "id",
            id,
            "outboxReplayId",
            value,
            "outboxReplayFor",
            scene.name(),
            "outboxReplayFollowUps",
            answer));
  }

  private void copyForBilling(String value, String source) {
    scene.send(
        0,
        "a",
        value,
        Map.of(
            "id",
            UUID.randomUUID().toString(),
            "outboxReplayId",
            "5",
            "outboxReplayFor",
            "billing",
            "outboxReplaySource",
            source + " 0 0"));
  }

  private void replay(String value, String id, String replay, String consumer) {
    scene.send(
        0, "a", value, Map.of("id", id, "outboxReplayId", replay, "outboxReplayFor", consumer));
  }
}
