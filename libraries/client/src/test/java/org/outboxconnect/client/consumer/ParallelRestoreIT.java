package org.outboxconnect.client.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.ConnectException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.client.CapturedLog;
import org.outboxconnect.client.consumer.internal.processing.transaction.DataSourceRunner;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.process.Wait;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A restore undoes records that were applied beyond an unfinished one. Neither the committed offset
 * nor {@code inbox_progress} shows that.
 */
@Tag("extended")
class ParallelRestoreIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();
  @RegisterExtension final CapturedLog log = new CapturedLog();

  private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

  @AutoClose private final Scene scene = new Scene(stack, 1);

  private final AtomicBoolean isDown = new AtomicBoolean(true);

  /** Where the inbox rows are. */
  enum Inboxes {
    OWN,
    OWN_WITH_A_CONTEXT,
    OF_TENANTS
  }

  @ParameterizedTest
  @EnumSource(Inboxes.class)
  void should_apply_them_again_before_a_later_record_of_their_key(Inboxes inboxes)
      throws SQLException {
    applyAheadAndUndo(inboxes);

    send("a", "a3", "north");

    scene.awaitEffects(4);
    assertThat(scene.effectsOf("a")).containsExactly("a1", "a2", "a3");
    assertThat(scene.effectsOf("b")).containsExactly("b1");
    assertThat(log.lines()).anyMatch(line -> line.contains("restore or failover"));
  }

  @ParameterizedTest
  @EnumSource(Inboxes.class)
  void should_apply_them_again_before_the_offset_passes_them(Inboxes inboxes) throws SQLException {
    applyAheadAndUndo(inboxes);

    isDown.set(false);

    scene.awaitCommitted(5);
    assertThat(scene.effects()).containsExactlyInAnyOrder("blocked", "a1", "a2", "b1");
    assertThat(scene.effectsOf("a")).containsExactly("a1", "a2");
  }

  @ParameterizedTest
  @EnumSource(Inboxes.class)
  void should_apply_them_again_before_a_duplicate_of_the_last_one(Inboxes inboxes)
      throws SQLException {
    applyAheadAndUndo(inboxes);

    send("a", "a2", "north");

    scene.awaitEffects(3);
    assertThat(scene.effectsOf("a")).containsExactly("a1", "a2");
  }

  @Test
  void should_notice_a_lost_checkpoint_when_a_context_stays_in_the_own_database() throws Exception {
    CountDownLatch occupied = new CountDownLatch(1);
    CountDownLatch restored = new CountDownLatch(1);
    send("a", "a1", "north");
    scene.start(
        builder(Inboxes.OWN)
            .parallelKeys(1)
            .context(message -> {
              if (message.key().equals("b")) {
                occupied.countDown();
                restored.await();
              }
              return () -> {};
            }));
    scene.awaitCommitted(1);
    send("b", "b1", "north");
    send("a", "a2", "north");
    occupied.await();
    String started = "SELECT started_to FROM inbox_progress WHERE consumer = '%s'";
    Wait.require(
        "a2 in memory",
        Scene.PATIENCE,
        () -> stack.query(started.formatted(scene.name())).equals(List.of("3")));

    stack.execute(
        """
        DELETE FROM effect WHERE scene = '%1$s'; DELETE FROM inbox WHERE consumer = '%1$s';
        UPDATE inbox_progress SET finished_to = 0, started_to = 0, run = gen_random_uuid() WHERE consumer = '%1$s'
        """
            .formatted(scene.name()));
    restored.countDown();

    scene.awaitEffects(3);
    assertThat(scene.effectsOf("a")).containsExactly("a1", "a2");
  }

  @Test
  void should_not_see_a_restore_when_two_tenants_have_the_same_key() throws SQLException {
    send("down", "blocked", "north");
    IntStream.range(0, 6).forEach(i -> send("a", "a" + i, i % 2 == 0 ? "north" : "south"));
    scene.start(builder(Inboxes.OF_TENANTS));
    scene.awaitEffects(6);
    isDown.set(false);

    scene.awaitCommitted(7);

    assertThat(scene.effectsOf("a")).containsExactly("a0", "a1", "a2", "a3", "a4", "a5");
    assertThat(log.lines()).noneMatch(line -> line.contains("restore or failover"));
  }

  private void applyAheadAndUndo(Inboxes inboxes) throws SQLException {
    send("down", "blocked", "north");
    send("a", "a1", "north");
    send("a", "filtered", "north");
    send("b", "b1", "south");
    send("a", "a2", "north");
    scene.start(builder(inboxes));
    scene.awaitEffects(3);
    List<String> schemas =
        inboxes == Inboxes.OF_TENANTS ? List.of("north", "south") : List.of("public");
    StringBuilder undo =
        new StringBuilder("DELETE FROM effect WHERE scene = '%s';".formatted(scene.name()));
    schemas.forEach(schema ->
        undo.append("DELETE FROM %s.inbox WHERE consumer = '%s';".formatted(schema, scene.name())));
    stack.execute(undo.toString());
    assertThat(scene.effects()).isEmpty();
  }

  private InboxConsumer.Builder builder(Inboxes inboxes) throws SQLException {
    InboxConsumer.Builder builder =
        scene
            .builder()
            .parallelKeys(4)
            .filter(message -> !message.value().equals("filtered"))
            .handler((connection, message) -> {
              if (isDown.get() && message.key().equals("down")) {
                throw new ConnectException();
              }
              scene.effect(connection, message);
            });
    return switch (inboxes) {
      case OWN -> builder;
      case OWN_WITH_A_CONTEXT -> builder.context(message -> () -> {});
      case OF_TENANTS -> withTenants(builder);
    };
  }

  private static InboxConsumer.Builder withTenants(InboxConsumer.Builder builder)
      throws SQLException {
    SchemaMigrator.migrate(stack.dataSource(), SchemaScripts.INBOX, "north");
    SchemaMigrator.migrate(stack.dataSource(), SchemaScripts.INBOX, "south");
    return builder
        .context(message -> {
          TENANT.set(message.headers().get("tenant"));
          return TENANT::remove;
        })
        .transactions(
            new TransactionRunner() {
              @Override
              public <T> T run(Work<T> work) throws Exception {
                PGSimpleDataSource source = stack.dataSource();
                source.setCurrentSchema(TENANT.get() == null ? "public" : TENANT.get() + ",public");
                return new DataSourceRunner(source).run(work);
              }
            });
  }

  private void send(String key, String value, String tenant) {
    UUID id = UUID.nameUUIDFromBytes(value.getBytes(UTF_8));
    scene.send(0, key, value, Map.of("id", id.toString(), "tenant", tenant));
    scene.flush();
  }
}
