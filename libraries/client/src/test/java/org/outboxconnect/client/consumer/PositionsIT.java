package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.ConnectException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.client.consumer.internal.polling.ScriptedLoop;
import org.outboxconnect.stack.process.Wait;

/** How the consumer reads, moves and commits the positions of Kafka's client. */
@Tag("extended")
class PositionsIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  /** Each aborted transaction takes this many offsets, including its marker. */
  private static final long ABORTED = 1_001;

  @ParameterizedTest
  @EnumSource
  void should_commit_past_an_aborted_transaction_once_the_earlier_records_are_finished(
      ConsumerKind kind) {
    AtomicBoolean isDown = new AtomicBoolean(true);
    try (Scene scene = new Scene(stack, 2)) {
      send(scene, 0, "waits");
      send(scene, 1, "healthy");
      scene.flush();
      scene.start(
          kind.builder(scene, Map.of())
              .handler((connection, message) -> {
                if (isDown.get() && message.value().equals("waits")) {
                  throw new ConnectException();
                }
                scene.effect(connection, message);
              }));
      scene.awaitCommitted(1);

      abortTransaction(scene, 0);
      abortTransaction(scene, 1);
      awaitCommitted(scene, 1, 1 + ABORTED);
      // The second commit of partition 1 shows that partition 0 has been polled and checked too.
      abortTransaction(scene, 1);
      awaitCommitted(scene, 1, 1 + 2 * ABORTED);
      assertThat(scene.committed().getOrDefault(0, 0L)).isZero();

      isDown.set(false);
      awaitCommitted(scene, 0, 1 + ABORTED);
      assertThat(scene.committed()).containsEntry(1, 1 + 2 * ABORTED);
      assertThat(scene.effects()).containsExactly("healthy", "waits");
    }
  }

  @Test
  void should_continue_when_reading_a_position_times_out() {
    try (Scene scene = new Scene(stack, 1);
        ScriptedLoop loop = new ScriptedLoop(scene.builder().settings())) {
      loop.letPositionsTimeOut();

      send(scene, 0, "a");
      scene.flush();

      scene.awaitCommitted(1);
      assertThat(loop.positionTimeouts()).isPositive();
      assertThat(scene.effects()).containsExactly("a");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SERIAL_CONSUMER", "PARALLEL_CLASSIC"})
  void should_neither_seek_nor_repeat_a_commit_with_many_partitions(ConsumerKind kind) {
    try (Scene scene = new Scene(stack, 100)) {
      assertThat(scene.records(scene.topic())).as("every partition has a leader").isEmpty();
      for (int record = 0; record < 350; record++) {
        // One partition has more than an equal share of the memory for reading ahead.
        send(scene, record < 250 ? 0 : record - 250, "v" + record);
      }
      scene.flush();

      try (ScriptedLoop loop = new ScriptedLoop(kind.builder(scene, Map.of()).settings())) {
        scene.awaitCommitted(350);

        assertThat(loop.seeks()).isZero();
        assertThat(loop.commits()).doesNotHaveDuplicates();
      }
      assertThat(scene.effects()).hasSize(350);
    }
  }

  private static void awaitCommitted(Scene scene, int partition, long offset) {
    Wait.require(
        "offset %d of partition %d".formatted(offset, partition),
        Scene.PATIENCE,
        () -> scene.committed().getOrDefault(partition, 0L) == offset);
  }

  private static void send(Scene scene, int partition, String value) {
    scene.send(partition, "key-" + value, value, Map.of("id", UUID.randomUUID().toString()));
  }

  private static void abortTransaction(Scene scene, int partition) {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", stack.broker().bootstrapServers(),
            "transactional.id", scene.name());
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      for (int record = 1; record < ABORTED; record++) {
        var _ = producer.send(new ProducerRecord<>(scene.topic(), partition, "k", "aborted"));
      }
      producer.flush();
      producer.abortTransaction();
    }
  }
}
