package org.outboxconnect.client.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.client.consumer.Scene.header;

import java.net.ConnectException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.client.consumer.internal.processing.transaction.DataSourceRunner;
import org.outboxconnect.client.internal.RecordIds;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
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
  void should_apply_each_key_once_after_a_redrive(Mode mode) throws Exception {
    sendThreeKeys();
    RunningConsumer running = scene.start(builder(mode));
    scene.awaitCommitted(3);

    assertThat(scene.effects()).hasSize(1);
    assertThat(reasons()).containsExactly("reused_id", "reused_id");
    assertThat(scene.deadLetters())
        .extracting(letter -> header(letter, "inbox.dead.reason"))
        .containsExactly("reused_id", "reused_id");
    assertThat(scene.attempts()).isEmpty();

    assertThat(DeadLetters.redrive(builder(mode))).isEqualTo(new RedriveResult(2, 0, 0, 0));
    sendThreeKeys();
    scene.awaitCommitted(6);
    running.close();
    scene.resetOffset(1); // the new process sees the record that has the inbox row last
    scene.start(builder(mode));
    scene.awaitCommitted(6);

    assertThat(scene.effects()).containsExactlyInAnyOrder("a", "b", "c");
    assertThat(reasons()).isEmpty();
  }

  @Test
  void should_keep_a_noticed_reuse_behind_a_waiting_key_across_a_restart() throws Exception {
    send(UUID.randomUUID(), "z", "Happened", "z");
    sendThreeKeys();
    RunningConsumer first = scene.start(waitingForZ());
    scene.awaitParked(2);
    first.close();

    scene.start(builder(Mode.PARALLEL));
    scene.awaitCommitted(4);
    DeadLetters.redrive(builder(Mode.PARALLEL));

    assertThat(scene.effects()).containsExactlyInAnyOrder("z", "a", "b", "c");
  }

  @Test
  void should_not_dead_letter_a_reuse_before_an_earlier_record_that_a_restore_has_undone()
      throws Exception {
    UUID earlier = UUID.randomUUID();
    send(UUID.randomUUID(), "z", "Happened", "z");
    send(id, "a", "Happened", "a");
    send(earlier, "b", "Happened", "b1");
    scene.start(waitingForZ());
    scene.awaitEffects(2);
    undo(earlier, "b1");

    send(id, "b", "Happened", "b2");
    scene.awaitParked(1);

    assertThat(scene.effectsOf("b")).containsExactly("b1");
  }

  @Test
  void should_notice_that_a_restore_has_undone_a_redriven_record_behind_a_waiting_key()
      throws Exception {
    send(id, "a", "Happened", "a");
    send(id, "b", "Happened", "b1");
    RunningConsumer first = scene.start(failingForA(builder(Mode.RECORD)));
    scene.awaitCommitted(2);
    first.close();
    assertThat(DeadLetters.redrive(failingForA(builder(Mode.PARALLEL))).applied()).isEqualTo(1);
    send(UUID.randomUUID(), "z", "Happened", "z");
    send(id, "b", "Happened", "b1");
    send(UUID.randomUUID(), "b", "Happened", "b2");
    scene.start(waitingForZ());
    scene.awaitEffects(2);
    undo(RecordIds.ofKeyAndType(id, "b".getBytes(UTF_8), "Happened"), "b1");

    isZDown = false;
    scene.awaitCommitted(5);

    assertThat(reasons()).containsExactly("failed", "reused_id", "waits");
  }

  @Test
  void should_tell_another_type_from_other_content_and_from_a_missing_type() {
    send(id, "a", "Placed", "first");
    send(id, "a", "Placed", "other content");
    scene.send(0, "a", "no type", Map.of("id", id.toString()));
    send(id, "a", "Paid", "other type");
    scene.start(scene.builder());
    scene.awaitCommitted(4);

    assertThat(reasons()).containsExactly("reused_id");
    DeadLetters.redrive(scene.builder());
    assertThat(scene.effects()).containsExactly("first", "other type");
  }

  @Test
  void should_name_the_reuse_of_a_record_that_also_waits_behind_its_key() throws Exception {
    UUID second = UUID.randomUUID();
    send(id, "a", "Happened", "a1");
    send(id, "b", "Happened", "b1");
    send(second, "a", "Happened", "a2");
    send(second, "b", "Happened", "b2");
    scene.start(builder(Mode.RECORD));
    scene.awaitCommitted(4);
    assertThat(reasons()).containsExactly("reused_id", "reused_id");

    stack.execute(
        "UPDATE inbox_parked SET retry = 'requested' WHERE consumer = '%s'"
            .formatted(scene.name()));
    send(UUID.randomUUID(), "c", "Happened", "c1");
    scene.awaitEffects(5);

    assertThat(scene.effectsOf("b")).containsExactly("b1", "b2");
  }

  @Test
  void should_keep_the_id_for_a_dead_letter_that_had_it_first() {
    sendThreeKeys();
    scene.start(failingForA(builder(Mode.RECORD)));
    scene.awaitCommitted(3);
    assertThat(reasons()).containsExactly("failed", "reused_id", "reused_id");

    DeadLetters.redrive(scene.builder());

    assertThat(scene.effects()).containsExactlyInAnyOrder("a", "b", "c");
  }

  @ParameterizedTest
  @EnumSource(names = {"DEFAULT", "PARALLEL"})
  void should_skip_a_redriven_record_while_a_dead_letter_has_its_id(Mode mode) {
    send(id, "a", "Happened", "a");
    RunningConsumer first = scene.start(failingForA(builder(mode)));
    scene.awaitCommitted(1);
    send(id, "b", "Happened", "b");
    scene.awaitCommitted(2);
    assertThat(DeadLetters.redrive(failingForA(builder(mode))).applied()).isEqualTo(1);
    send(id, "b", "Happened", "b");
    scene.awaitCommitted(3);
    first.close();
    send(id, "b", "Happened", "b");
    send(UUID.randomUUID(), "b", "Happened", "b2");
    send(id, "c", "Happened", "c");
    scene.start(failingForA(builder(mode)));
    scene.awaitCommitted(6);

    assertThat(scene.effects()).containsExactly("b", "b2");
    assertThat(reasons()).containsExactly("failed", "reused_id");
    DeadLetters.redrive(scene.builder());
    assertThat(scene.effects()).containsExactlyInAnyOrder("a", "b", "b2", "c");
  }

  @Test
  void should_compare_only_the_records_of_one_tenant() throws Exception {
    send(id, "b", "Happened", "south");
    RunningConsumer first = scene.start(withTenants());
    scene.awaitCommitted(1);
    first.close();
    UUID second = UUID.randomUUID();
    send(id, "c", "Happened", "north");
    send(id, "b", "Happened", "south");
    send(second, "a", "Happened", "north");
    send(second, "d", "Happened", "south");
    send(id, "e", "Happened", "north");
    send(second, "f", "Happened", "north");
    scene.start(withTenants());
    scene.awaitCommitted(7);

    assertThat(scene.effects()).containsExactly("south", "north", "south");
    assertThat(stack.query("SELECT message_key || ' ' || reason FROM inbox_parked" + own()))
        .containsExactlyInAnyOrder("a failed", "e reused_id", "f reused_id");
  }

  @Test
  void should_give_the_id_to_the_record_that_comes_first_after_a_restore() throws Exception {
    send(id, "a", "Happened", "a");
    scene.start(scene.builder().context(message -> () -> {}));
    scene.awaitCommitted(1);
    stack.execute(
        "DELETE FROM effect WHERE scene = '%s'; DELETE FROM inbox%s"
            .formatted(scene.name(), own()));
    send(id, "b", "Happened", "b");
    send(id, "a", "Happened", "a");
    scene.awaitCommitted(3);

    assertThat(reasons()).containsExactly("reused_id");
    DeadLetters.redrive(scene.builder());
    assertThat(scene.effects()).containsExactly("b", "a");
  }

  @Test
  void should_redrive_after_a_reread_and_a_pruning_and_with_a_new_id_function() throws Exception {
    sendThreeKeys();
    RunningConsumer first = scene.start(scene.builder());
    scene.awaitCommitted(3);
    first.close();
    scene.resetOffset(0);
    RunningConsumer second = scene.start(scene.builder());
    scene.awaitCommitted(3);
    second.close();
    stack.execute(
        "UPDATE inbox SET received_at = now() - interval '9 days' WHERE message_id = '%s'"
            .formatted(id));
    assertThat(stack.query("SELECT inbox_prune('8 days', 10)")).containsExactly("1");
    assertThat(stack.query("SELECT record_offset FROM inbox_parked" + own() + " ORDER BY 1"))
        .containsExactly("1", "2");

    InboxConsumer.Builder fixed =
        scene.builder().idFunction(message -> message.id() + " " + message.key());
    assertThat(DeadLetters.redrive(fixed).applied()).isEqualTo(2);
    scene.resetOffset(1);
    scene.start(fixed);
    scene.awaitCommitted(3);

    assertThat(scene.effects()).containsExactlyInAnyOrder("a", "b", "c");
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
