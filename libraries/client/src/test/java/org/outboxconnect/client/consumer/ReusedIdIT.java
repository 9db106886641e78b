package org.outboxconnect.client.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.ConnectException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.consumer.internal.processing.transaction.DataSourceRunner;
import org.outboxconnect.client.internal.RecordIds;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.process.Wait;
import org.postgresql.ds.PGSimpleDataSource;

/** Records that have one event ID, but different keys or event types. */
@Tag("extended")
class ReusedIdIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @AutoClose private final Scene scene = new Scene(stack, 1);
  private final UUID id = UUID.randomUUID();
  private volatile boolean isZDown = true;

  enum Mode {
    DEFAULT,
    RECORD,
    BATCH_HANDLER,
    PARALLEL
  }

  @ParameterizedTest
  @EnumSource
  void should_apply_each_key_once_also_after_a_restart(Mode mode) throws Exception {
    sendThreeKeys();
    sendThreeKeys();
    RunningConsumer running = scene.start(builder(mode));
    scene.awaitCommitted(6);
    running.close();
    scene.resetOffset(1); // the new process sees the record that has the ID's row last
    scene.start(builder(mode));
    scene.awaitCommitted(6);

    assertThat(scene.effects()).containsExactlyInAnyOrder("a", "b", "c");
    assertThat(reasons()).isEmpty();
  }

  @Test
  void should_apply_each_record_once_with_two_instances() {
    try (Scene two = new Scene(stack, 2)) {
      Set<String> instances = ConcurrentHashMap.newKeySet();
      for (String instance : List.of("first", "second")) {
        two.start(
            two.builder()
                .handler((connection, message) -> two.effect(connection, message))
                .listener(
                    new InboxListener() {
                      @Override
                      public void partitionsAssigned(int partitions) {
                        if (partitions == 1) {
                          instances.add(instance);
                        }
                      }
                    }));
      }
      Wait.require("a partition for each", Scene.PATIENCE, () -> instances.size() == 2);
      for (int event = 0; event < 50; event++) {
        Map<String, String> headers = Map.of("eventId", UUID.randomUUID().toString());
        two.send(0, "a" + event, "a" + event, headers);
        two.send(1, "b" + event, "b" + event, headers);
      }
      two.awaitCommitted(100);

      assertThat(two.effects()).hasSize(100).doesNotHaveDuplicates();
    }
  }

  @Test
  void should_notice_that_a_restore_has_undone_a_reuse_behind_a_waiting_key() throws Exception {
    send(id, "a", "Happened", "a");
    send(UUID.randomUUID(), "z", "Happened", "z");
    scene.start(waitingForZ());
    scene.awaitEffects(1);
    send(id, "b", "Happened", "b1");
    scene.awaitEffects(2);
    undo(RecordIds.ofKeyAndType(id, "b".getBytes(UTF_8), "Happened"), "b1");

    send(id, "b", "Happened", "duplicate of b1");
    send(UUID.randomUUID(), "b", "Happened", "b2");
    scene.awaitEffects(3);

    assertThat(scene.effectsOf("b")).containsExactly("b1", "b2");
  }

  @Test
  void should_tell_another_type_from_other_content_and_from_a_missing_type() {
    send(id, "a", "Placed", "first");
    send(id, "a", "Placed", "other content");
    scene.send(0, "a", "no type", Map.of("id", id.toString()));
    send(id, "a", "Paid", "other type");
    scene.start(scene.builder());
    scene.awaitCommitted(4);

    assertThat(scene.effects()).containsExactly("first", "other type");
  }

  @Test
  void should_keep_a_dead_letter_when_the_row_of_another_record_is_pruned() throws Exception {
    sendThreeKeys();
    scene.start(failingForA(builder(Mode.RECORD)));
    scene.awaitCommitted(3);

    pruneOwnRows();

    assertThat(reasons()).containsExactly("failed");
    assertThat(DeadLetters.redrive(scene.builder()).applied()).isOne();
    assertThat(scene.effects()).containsExactly("b", "c", "a");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_prune_a_dead_letter_whose_duplicate_is_applied(boolean isReused) throws Exception {
    send(isReused ? id : UUID.randomUUID(), "b", "Happened", "b");
    send(id, "a", "Happened", "a");
    RunningConsumer failing = scene.start(failingForA(builder(Mode.RECORD)));
    scene.awaitCommitted(2);
    failing.close();
    send(id, "a", "Happened", "a");
    scene.start(scene.builder().keyPolicy(KeyPolicy.PASS));
    scene.awaitCommitted(3);
    assertThat(reasons()).containsExactly("failed");

    pruneOwnRows();

    assertThat(reasons()).isEmpty();
    assertThat(scene.effects()).containsExactly("b", "a");
  }

  private void pruneOwnRows() throws SQLException {
    stack.execute("UPDATE inbox SET received_at = now() - interval '9 days'" + own());
    assertThat(stack.query("SELECT inbox_prune('8 days', 10)")).containsExactly("2");
  }

  @Test
  void should_compare_only_the_records_of_one_tenant() throws Exception {
    send(id, "b", "Happened", "south");
    send(id, "b", "Happened", "north");
    send(id, "b", "Happened", "south");
    send(id, "c", "Happened", "south");
    scene.start(withTenants());
    scene.awaitCommitted(4);

    assertThat(scene.effects()).containsExactly("south", "north", "south");
  }

  @Test
  void should_leave_the_decision_to_the_filter_and_the_id_function() {
    sendThreeKeys();
    RunningConsumer filtering =
        scene.start(scene.builder().filter(message -> "b".equals(message.key())));
    scene.awaitCommitted(3);
    filtering.close();
    send(UUID.randomUUID(), "d", "Happened", "same");
    send(UUID.randomUUID(), "e", "Happened", "same");
    scene.start(scene.builder().idFunction(InboxMessage::value));
    scene.awaitCommitted(5);

    assertThat(scene.effects()).containsExactly("b", "same");
    assertThat(reasons()).isEmpty();
  }

  private InboxConsumer.Builder builder(Mode mode) {
    InboxConsumer.Builder builder = scene.builder();
    return switch (mode) {
      case DEFAULT -> builder;
      case RECORD -> builder.transactionPer(TransactionPer.RECORD);
      case PARALLEL -> builder.parallelKeys(4);
      case BATCH_HANDLER ->
          builder.batchHandler((connection, messages) -> {
            for (InboxMessage message : messages) {
              scene.effect(connection, message);
            }
          });
    };
  }

  /** The key z waits for a service, so the other keys run ahead of it. */
  private InboxConsumer.Builder waitingForZ() {
    return builder(Mode.PARALLEL)
        .handler((connection, message) -> {
          if (isZDown && "z".equals(message.key())) {
            throw new ConnectException();
          }
          scene.effect(connection, message);
        });
  }

  /** Removes a record's inbox row and its effect, as a restore would. */
  private void undo(UUID inboxId, String value) throws SQLException {
    assertThat(
            stack.query(
                "DELETE FROM inbox%s AND message_id = '%s' RETURNING 1".formatted(own(), inboxId)))
        .hasSize(1);
    stack.execute(
        "DELETE FROM effect WHERE scene = '%s' AND value = '%s'".formatted(scene.name(), value));
  }

  private InboxConsumer.Builder failingForA(InboxConsumer.Builder builder) {
    return builder
        .attempts(1)
        .handler((connection, message) -> {
          if ("a".equals(message.key())) {
            throw new IllegalStateException();
          }
          scene.effect(connection, message);
        });
  }

  /** A record's value names the schema of its tenant. */
  private InboxConsumer.Builder withTenants() throws SQLException {
    SchemaMigrator.migrate(stack.dataSource(), SchemaScripts.INBOX, "north");
    SchemaMigrator.migrate(stack.dataSource(), SchemaScripts.INBOX, "south");
    ThreadLocal<String> tenant = new ThreadLocal<>();
    return failingForA(scene.builder())
        .context(message -> {
          tenant.set(message.value());
          return tenant::remove;
        })
        .transactions(
            new TransactionRunner() {
              @Override
              public <T> T run(Work<T> work) throws Exception {
                PGSimpleDataSource source = stack.dataSource();
                source.setCurrentSchema(tenant.get() == null ? "public" : tenant.get() + ",public");
                return new DataSourceRunner(source).run(work);
              }
            });
  }

  private void sendThreeKeys() {
    List.of("a", "b", "c").forEach(key -> send(id, key, "Happened", key));
  }

  private void send(UUID eventId, String key, String type, String value) {
    scene.send(0, key, value, Map.of("id", eventId.toString(), "eventType", type));
    scene.flush();
  }

  private List<String> reasons() {
    return stack.query("SELECT reason FROM inbox_parked" + own() + " ORDER BY record_offset");
  }

  private String own() {
    return " WHERE consumer = '%s'".formatted(scene.name());
  }
}
