package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.client.CapturedLog;
import org.outboxconnect.stack.process.Wait;

/** Kafka deletes records, or the group has no offset in the log for another reason. */
@Tag("extended")
class DeletedRecordsIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();
  @RegisterExtension final CapturedLog log = new CapturedLog();

  @AutoClose private final Scene scene = new Scene(stack, 2);

  @ParameterizedTest
  @CsvSource({
    "SERIAL_CLASSIC, earliest",
    "SERIAL_CONSUMER, latest",
    "PARALLEL_CLASSIC, none",
    "PARALLEL_CONSUMER, by_duration:P1D"
  })
  void should_hold_only_the_partition_whose_unread_records_were_deleted(
      ConsumerKind kind, String reset) throws Exception {
    send(0, 0, 5);
    send(1, 100, 101);
    consumeTo(6);
    send(0, 5, 22);
    deleteBefore(20);
    InboxConsumer.Builder builder = kind.builder(scene, Map.of("auto.offset.reset", reset));

    RunningConsumer running = scene.start(builder);

    awaitWaiting(running);
    send(1, 101, 102);
    scene.awaitCommitted(7);
    assertThat(scene.effectsOf("key-0")).containsExactly("0", "1", "2", "3", "4");
    assertThat(running.consumer().state().waitingPartitions()).containsExactly(partitionName());
    assertThat(log.lines())
        .filteredOn(line -> line.startsWith("SEVERE"))
        .singleElement()
        .asString()
        .contains(partitionName(), "offsets 5 to 19", "--topic %s:0".formatted(scene.topic()));

    running.close();
    scene.resetOffset(20);
    scene.start(builder);
    scene.awaitCommitted(24);
    assertThat(scene.effectsOf("key-0")).containsExactly("0", "1", "2", "3", "4", "20", "21");
  }

  @Test
  void should_hold_a_partition_that_was_empty_when_the_consumer_stopped() throws Exception {
    RunningConsumer first = scene.start(scene.builder());
    Wait.require("offset 0", Scene.PATIENCE, () -> scene.committed().containsKey(0));
    first.close();
    send(0, 0, 3);
    deleteBefore(2);

    awaitWaiting(scene.start(scene.builder()));

    assertThat(scene.effects()).isEmpty();
  }

  @Test
  void should_hold_a_partition_whose_failed_record_is_deleted_before_its_retry() throws Exception {
    send(0, 0, 3);
    RunningConsumer running =
        scene.start(
            scene
                .builder()
                .attempts(Integer.MAX_VALUE)
                .handler((connection, message) -> {
                  if (message.value().equals("1")) {
                    throw new IllegalStateException();
                  }
                  scene.effect(connection, message);
                }));
    scene.awaitCommitted(1);

    deleteBefore(2);

    awaitWaiting(running);
    assertThat(scene.effects()).containsExactly("0");
    assertThat(scene.committed()).containsEntry(0, 1L);
  }

  @ParameterizedTest
  @CsvSource({
    "SERIAL_CLASSIC, earliest, 3 4 5",
    "PARALLEL_CONSUMER, latest, 5",
    "SERIAL_CONSUMER, by_duration:P1D, 3 4 5",
    "PARALLEL_CLASSIC, by_duration:PT0.001S, 5"
  })
  void should_start_a_new_group_where_its_setting_says(
      ConsumerKind kind, String reset, String effects) throws Exception {
    send(0, 0, 5);
    deleteBefore(3);

    scene.start(kind.builder(scene, Map.of("auto.offset.reset", reset)));
    scene.awaitCommitted(5);
    send(0, 5, 6);

    scene.awaitCommitted(6);
    assertThat(scene.effects()).containsExactly(effects.split(" "));
  }

  @Test
  void should_stop_a_new_group_that_may_not_choose_a_start() {
    RunningConsumer running =
        scene.start(
            ConsumerKind.SERIAL_CLASSIC.builder(scene, Map.of("auto.offset.reset", "none")));

    assertThat(running.failure())
        .isInstanceOf(InboxConsumerException.class)
        .hasMessageContainingAll(partitionName(), "--reset-offsets");
  }

  @Test
  void should_read_a_new_partition_from_its_beginning() throws Exception {
    send(0, 0, 1);
    scene.start(ConsumerKind.SERIAL_CLASSIC.builder(scene, Map.of("metadata.max.age.ms", 200)));
    scene.awaitCommitted(1);

    stack.admin().createPartitions(Map.of(scene.topic(), NewPartitions.increaseTo(3))).all().get();
    send(2, 1, 3);

    scene.awaitCommitted(3);
    assertThat(scene.effects()).containsExactly("0", "1", "2");
  }

  @Test
  void should_use_its_setting_for_an_offset_beyond_the_end() throws Exception {
    send(0, 0, 2);
    scene.resetOffset(50);

    consumeTo(2);

    assertThat(scene.effects()).containsExactly("0", "1");
  }

  @ParameterizedTest
  @CsvSource({
    "SERIAL_CLASSIC, 'UPDATE inbox_progress SET finished_to = 1, started_to = 1'",
    "PARALLEL_CONSUMER, DELETE FROM inbox_progress"
  })
  void should_pass_deleted_records_that_it_had_read_before_a_restore(
      ConsumerKind kind, String restoreOfProgress) throws Exception {
    send(0, 0, 5);
    consumeTo(5);
    deleteBefore(3);
    stack.execute(restoreOfProgress + " WHERE consumer = '%s'".formatted(scene.name()));
    stack.execute("TRUNCATE inbox, effect");

    scene.start(kind.builder(scene, Map.of()));

    scene.awaitEffects(2);
    assertThat(scene.effects()).containsExactly("3", "4");
  }

  @Test
  void should_pass_records_that_compaction_has_removed() throws Exception {
    send(0, 0, 1);
    consumeTo(1);
    send(0, 1, 5);
    set(ConfigResource.Type.BROKER, "1", "log.cleaner.backoff.ms", "100");
    set(ConfigResource.Type.TOPIC, scene.topic(), "min.cleanable.dirty.ratio", "0");
    set(ConfigResource.Type.TOPIC, scene.topic(), "segment.ms", "1");
    set(ConfigResource.Type.TOPIC, scene.topic(), "cleanup.policy", "compact");
    Wait.require(
        "the compaction",
        Scene.PATIENCE,
        () -> {
          // Only a new record closes the segment, and Kafka compacts only closed segments.
          scene.send(0, "other", "other", Map.of("id", UUID.randomUUID().toString()));
          scene.flush();
          return scene.records(scene.topic()).get(0).offset() == 4;
        });

    scene.start(scene.builder());

    Wait.require("the key's last record", Scene.PATIENCE, () -> scene.effects().contains("4"));
    assertThat(scene.effectsOf("key-0")).containsExactly("0", "4");
  }

  private static void set(ConfigResource.Type type, String name, String key, String value)
      throws Exception {
    AlterConfigOp change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
    var changes =
        Map.of(new ConfigResource(type, name), (Collection<AlterConfigOp>) List.of(change));
    stack.admin().incrementalAlterConfigs(changes).all().get();
  }

  private void awaitWaiting(RunningConsumer running) {
    Wait.require(
        "a waiting partition",
        Scene.PATIENCE,
        () -> !running.consumer().state().waitingPartitions().isEmpty());
  }

  private void consumeTo(int committed) {
    RunningConsumer running = scene.start(scene.builder());
    scene.awaitCommitted(committed);
    running.close();
  }

  private void deleteBefore(long offset) throws Exception {
    TopicPartition partition = new TopicPartition(scene.topic(), 0);
    var deletion =
        stack.admin().deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(offset)));
    assertThat(deletion.lowWatermarks().get(partition).get().lowWatermark()).isEqualTo(offset);
  }

  private String partitionName() {
    return scene.topic() + "-0";
  }

  private void send(int partition, int from, int to) {
    IntStream.range(from, to)
        .forEach(value ->
            scene.send(
                partition,
                "key-" + partition,
                "" + value,
                Map.of("id", UUID.randomUUID().toString())));
    scene.flush();
  }
}
