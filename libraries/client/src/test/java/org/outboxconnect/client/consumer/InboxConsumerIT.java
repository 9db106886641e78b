package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.process.Wait;
import org.postgresql.ds.PGSimpleDataSource;
import org.postgresql.jdbc.PreferQueryMode;

/** What a consumer does when nothing goes wrong. */
class InboxConsumerIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack().inOwnSchema();

  @AutoClose private final Scene scene = new Scene(stack, 3);

  @ParameterizedTest
  @CsvSource({"classic, BATCH", "classic, RECORD", "consumer, BATCH", "consumer, RECORD"})
  void should_apply_all_in_the_order_of_their_keys_and_commit_their_offsets(
      String protocol, TransactionPer transactionPer) {
    List<String> values = IntStream.range(0, 100).mapToObj(Integer::toString).toList();
    values.forEach(value -> scene.send("key-" + Integer.parseInt(value) % 7, value));
    Map<String, Object> kafka = scene.kafka();
    kafka.put("group.protocol", protocol);
    kafka.put("max.poll.records", 20);

    scene.start(scene.builder().kafka(kafka).transactionPer(transactionPer));

    scene.awaitEffects(100);
    assertThat(scene.effects()).containsExactlyInAnyOrderElementsOf(values);
    for (int key = 0; key < 7; key++) {
      assertThat(scene.effectsOf("key-" + key).stream().map(Integer::valueOf)).isSorted();
    }
    scene.awaitCommitted(100);
  }

  @Test
  void should_commit_the_offsets_only_after_the_transaction() throws Exception {
    CountDownLatch handled = new CountDownLatch(1);
    CountDownLatch goOn = new CountDownLatch(1);
    scene.send("a", "1");
    scene.flush();

    scene.start(
        scene
            .builder()
            .handler((connection, message) -> {
              scene.effect(connection, message);
              handled.countDown();
              goOn.await();
            }));

    handled.await();
    assertThat(scene.committed().getOrDefault(0, 0L)).isZero();
    goOn.countDown();
    scene.awaitCommitted(1);
    assertThat(scene.effects()).containsExactly("1");
  }

  /** Or a record that ends the process could go uncounted: see {@code Batch.release}. */
  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  @Tag("ci")
  void should_handle_a_batch_only_when_the_offsets_before_it_are_committed(String protocol) {
    IntStream.range(0, 200).forEach(number -> scene.send("a", "1"));
    scene.flush();
    AtomicLong committed = new AtomicLong();
    Map<String, Object> kafka = batchesOfOne(committed::set);
    kafka.put("group.protocol", protocol);
    List<Long> ahead = new CopyOnWriteArrayList<>();

    scene.start(
        scene
            .builder()
            .kafka(kafka)
            .handler((connection, message) -> ahead.add(message.offset() - committed.get())));

    scene.awaitCommitted(200);
    assertThat(ahead).hasSize(200).containsOnly(0L);
  }

  @Test
  void should_handle_no_further_batch_when_closed_while_offsets_are_committed() {
    scene.send("a", "1");
    scene.send("a", "2");
    scene.flush();
    CompletableFuture<Long> committing = new CompletableFuture<>();
    CompletableFuture<Boolean> goOn = new CompletableFuture<>();
    Map<String, Object> kafka =
        batchesOfOne(offset -> {
          committing.complete(offset);
          goOn.join();
        });
    InboxConsumer consumer = scene.builder().kafka(kafka).build();
    CompletableFuture<Void> run = CompletableFuture.runAsync(consumer::run);
    assertThat(committing).succeedsWithin(Scene.PATIENCE).isEqualTo(1L);

    Thread closer = new Thread(consumer::close);
    closer.start();
    Wait.require(
        "close to wait", Scene.PATIENCE, () -> closer.getState() == Thread.State.TIMED_WAITING);
    goOn.complete(true);

    assertThat(run).succeedsWithin(Scene.PATIENCE);
    assertThat(scene.effects()).containsExactly("1");
    String begun = "SELECT started_to - finished_to FROM inbox_progress WHERE consumer = '%s'";
    assertThat(stack.query(begun.formatted(scene.name()))).as("no crash").containsExactly("0");
  }

  @Test
  void should_hold_no_transaction_open_while_an_offset_commit_is_slow() {
    scene.send("a", "1");
    scene.send("a", "2");
    scene.flush();
    CompletableFuture<Boolean> committed = new CompletableFuture<>();
    FrameworkRunner runner = new FrameworkRunner(stack.quickDataSource());
    scene.start(
        scene
            .builder()
            .kafka(batchesOfOne(offset -> committed.join()))
            .transactions(runner)
            .attempts(1));
    try {
      Wait.require("a rollback", Scene.PATIENCE, () -> runner.rollbacks() == 1);
      assertThat(scene.effects()).containsExactly("1");
    } finally {
      committed.complete(true);
    }

    scene.awaitCommitted(2);

    assertThat(scene.effects()).containsExactly("1", "2");
    assertThat(scene.parked()).isEmpty();
  }

  private Map<String, Object> batchesOfOne(LongConsumer onCommit) {
    Map<String, Object> kafka = scene.kafka();
    kafka.put("max.poll.records", 1);
    kafka.put("interceptor.classes", LastCommit.class.getName());
    kafka.put(LastCommit.TARGET, onCommit);
    return kafka;
  }

  /** The control: under another name the same records have their effects again. */
  @Test
  void should_apply_once_when_messages_are_repeated_and_the_topic_is_read_again() {
    UUID twice = UUID.randomUUID();
    scene.send(twice, "a", "1");
    scene.send(twice, "a", "1 again");
    scene.send("a", "2");
    scene.send(twice, "a", "1 later");
    scene.flush();
    AtomicInteger applied = new AtomicInteger();
    AtomicInteger skipped = new AtomicInteger();
    InboxListener listener =
        new InboxListener() {
          @Override
          public void applied(int firstTime, int duplicates, Duration took) {
            applied.addAndGet(firstTime);
            skipped.addAndGet(duplicates);
          }
        };
    scene.start(scene.builder().listener(listener));
    scene.awaitCommitted(4);
    assertThat(scene.effects()).containsExactly("1", "2");
    assertThat(applied).hasValue(2);
    assertThat(skipped).hasValue(2);

    Map<String, Object> newGroup = scene.kafka();
    newGroup.put("group.id", scene.name() + "-again");
    scene.start(scene.builder().name(scene.name()).kafka(newGroup).listener(listener));
    Wait.require("the second reading", Scene.PATIENCE, () -> skipped.get() == 6);
    assertThat(applied).hasValue(2);
    assertThat(scene.effects()).containsExactly("1", "2");

    newGroup.put("group.id", scene.name() + "-control");
    scene.start(scene.builder().kafka(newGroup).deadLetterTopic(scene.deadLetterTopic()));
    scene.awaitEffects(4);
    assertThat(scene.effects()).as("the control").containsExactly("1", "2", "1", "2");
  }

  @Test
  void should_hand_over_a_batch_with_everything_that_a_message_has() {
    UUID id = UUID.randomUUID();
    List<List<InboxMessage>> batches = new CopyOnWriteArrayList<>();
    scene.send(
        1,
        "a",
        "{\"ü\": \uFFFD}",
        Map.of("eventId", id.toString(), "eventType", "OrderPlaced", "traceparent", "00-x"));
    scene.send(1, null, null, Map.of("id", UUID.randomUUID().toString()));
    scene.flush();

    scene.start(
        scene
            .builder()
            .batchHandler((connection, messages) -> batches.add(new ArrayList<>(messages))));
    scene.awaitCommitted(2);

    assertThat(batches).hasSize(1);
    InboxMessage first = batches.get(0).get(0);
    assertThat(first.id()).isEqualTo(id);
    assertThat(first.topic()).isEqualTo(scene.topic());
    assertThat(first.partition()).isEqualTo(1);
    assertThat(first.offset()).isZero();
    assertThat(first.key()).isEqualTo("a");
    assertThat(first.value()).isEqualTo("{\"ü\": \uFFFD}");
    assertThat(first.eventType()).isEqualTo("OrderPlaced");
    assertThat(first.headers()).containsEntry("traceparent", "00-x");
    assertThat(first).asString().doesNotContain("ü").contains(id.toString());
    assertThat(batches.get(0).get(1))
        .returns(null, InboxMessage::key)
        .returns(null, InboxMessage::value);
  }

  /** And with the other driver settings that poolers ask for. */
  @Test
  void should_need_no_more_than_the_documented_grants() throws Exception {
    String guide =
        Files.readString(Path.of(System.getProperty("outbox.root"), "docs/guides/consuming.md"));
    String grants = guide.substring(guide.indexOf("CREATE ROLE my_consumer"));
    stack.execute(
        grants
            .substring(0, grants.indexOf("```"))
            .replace("\\password my_consumer", "ALTER ROLE my_consumer PASSWORD 'change-me';"));
    stack.execute("GRANT INSERT ON effect TO my_consumer");
    PGSimpleDataSource source = stack.dataSource();
    source.setUser("my_consumer");
    source.setPassword("change-me");
    source.setPrepareThreshold(0);
    source.setPreferQueryMode(PreferQueryMode.SIMPLE);
    scene.send("a", "1");
    scene.send(null, "b", "no id", Map.of());
    scene.send("c", "2");
    scene.flush();

    scene.start(scene.builder().dataSource(source));
    scene.awaitCommitted(3);

    assertThat(scene.effects()).containsExactlyInAnyOrder("1", "2");
    assertThat(scene.parked()).hasSize(1);
    assertThat(DeadLetters.redrive(scene.builder().dataSource(source)).left()).isOne();
  }

  @ParameterizedTest
  @EnumSource(TransactionPer.class)
  void should_roll_back_no_more_than_was_asked_for(TransactionPer transactionPer) {
    List<Integer> sizes = new CopyOnWriteArrayList<>();
    IntStream.range(0, 10).forEach(value -> scene.send("a", "" + value));
    scene.flush();

    scene.start(
        scene
            .builder()
            .transactionPer(transactionPer)
            .batchHandler((connection, messages) -> sizes.add(messages.size())));
    scene.awaitCommitted(10);

    assertThat(sizes).hasSize(transactionPer == TransactionPer.BATCH ? 1 : 10);
  }
}
