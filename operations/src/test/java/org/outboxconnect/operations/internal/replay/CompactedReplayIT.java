package org.outboxconnect.operations.internal.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.operations.internal.Installation.DEADLINE;
import static org.outboxconnect.operations.internal.Installation.broker;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.stack.process.Wait;

/** A replay of rows must not change what a compacted topic holds for a key. */
@Tag("extended")
class CompactedReplayIT {

  private static final String REFUSED = "is compacted, and the replay may lack the newest event";

  @RegisterExtension final Installation shop = new Installation();

  @BeforeEach
  void publishTwentyKeys() throws Exception {
    shop.installSchema();
    broker().createTopic(shop.topic(), 1, Map.of("cleanup.policy", "compact,delete"));
    shop.start(shop.connector("outbox-cdc.json"));
    shop.append(1, 20, 20);
    awaitRecords(20);
  }

  @Test
  void should_refuse_unless_the_newest_event_of_each_key_is_included() throws Exception {
    String until = "--until=" + shop.texts("SELECT to_json(now()) #>> '{}'").get(0);
    shop.append(21, 39, 20);
    shop.run(
        "SELECT outbox_allow_binary()",
        "SELECT outbox_append_tombstone('%s', '0', 'Deleted')".formatted(shop.name()));
    awaitRecords(40);
    Map<String, String> state = state();

    assertThat(refused(until)).contains(REFUSED, "20 key(s)");
    assertThat(shop.ctl().run("replay", "--topic", shop.topic(), until, "-y").exits(1).err())
        .contains(REFUSED);
    assertThat(refused("--event-type=OrderPlaced")).contains(REFUSED, "1 key(s)", "[0]");
    assertThat(shop.ctl().run("replay", until, "--not-compacted", "-y").exits(1).err())
        .contains(REFUSED);
    assertThat(shop.ctl().withoutKafka().run("replay", until, "-y").exits(2).err())
        .contains("--bootstrap-server", "--not-compacted");
    assertThat(shop.ctl().run("replay", until, "--topic-pattern=wrong", "-y").exits(2).err())
        .contains("[wrong]", "--not-compacted");
    assertThat(shop.texts("SELECT id FROM outbox_replays")).isEmpty();

    shop.ctl().run("replay", "--all", "-y").exits(0);
    awaitRecords(80);
    shop.ctl().run("replay", until.replace("until", "since"), "-y").exits(0);
    awaitRecords(100);
    assertThat(state()).isEqualTo(state);
  }

  @Test
  void should_refuse_when_a_newer_event_has_no_row_or_no_record() throws Exception {
    writeTransient("1");
    awaitRecords(21);
    assertThat(refused("--all")).contains(REFUSED, "1 key(s)", "[1]");

    shop.stopConnector();
    writeTransient("2");
    assertThat(refused("--aggregate-id=2")).as("a pending event").contains(REFUSED);

    shop.ctl().run("replay", "--aggregate-id=3", "--dry-run").exits(0);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker().bootstrapServers()))) {
      var partition = new TopicPartition(shop.topic(), 0);
      admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(20))).all().get();
    }
    assertThat(refused("--aggregate-id=3")).as("a key that Kafka has removed").contains(REFUSED);
  }

  @Test
  void should_refuse_copies_for_one_consumer_because_they_replace_the_originals() {
    assertThat(
            shop.ctl()
                .run("replay", "--all", "--for-consumer=stock", "--follow-ups=drop", "-y")
                .exits(1)
                .err())
        .contains("is compacted", "every other consumer");
  }

  @Test
  void should_check_again_after_the_confirmation_at_a_resumption_and_at_the_end(
      @TempDir Path folder) throws Exception {
    Path log = folder.resolve("log");
    Process asking = shop.ctl().start(log, "replay", "--aggregate-id=1");
    try {
      Wait.require("the question", DEADLINE, () -> Files.readString(log).contains("[y/N]"));
      shop.append(21, 21, 20);
      asking.outputWriter().append("y\n").close();
      assertThat(asking.waitFor()).as(Files.readString(log)).isOne();
      assertThat(shop.texts("SELECT id FROM outbox_replays")).isEmpty();
    } finally {
      asking.destroyForcibly();
    }
    awaitRecords(21);

    shop.run("SELECT outbox_replay_start()", "SELECT outbox_replay_step(1)");
    awaitRecords(22);
    shop.ctl().run("replay", "--resume", "--dry-run").exits(0);
    shop.append(22, 22, 20);
    awaitRecords(23);
    assertThat(refused("--resume")).contains(REFUSED, "[2]");
    assertThat(shop.ctl().run("replay", "--cancel", "-y").exits(0).err()).contains("old state");

    Process slow = shop.ctl().start(log, "replay", "--all", "--rate=4", "-y");
    try {
      shop.await("SELECT sent > 0 FROM outbox_replays WHERE state = 'running'");
      writeTransient("0");
      assertThat(slow.waitFor()).as(Files.readString(log)).isOne();
      assertThat(Files.readString(log)).contains("got a new event during the replay", "[0]");
    } finally {
      slow.destroyForcibly();
    }
  }

  private String refused(String option) {
    Ctl.Result result = shop.ctl().run("replay", option, "-y");
    return result.exits(1).err();
  }

  private void writeTransient(String key) throws Exception {
    shop.run("SELECT outbox_write('%s', '%s', 'Changed', '0')".formatted(shop.name(), key));
  }

  private void awaitRecords(int count) {
    shop.records(shop.topic(), count);
    shop.await("SELECT bool_and(published_at IS NOT NULL) FROM outbox");
  }

  /** The last value of each key. */
  private Map<String, String> state() {
    Map<String, String> state = new HashMap<>();
    shop.records(shop.topic(), 0).forEach(record -> state.put(record.key(), record.value()));
    return state;
  }
}
