package org.outboxconnect.operations.internal.replay;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;

@Tag("ci")
class ReplayIT {

  @RegisterExtension final Installation shop = new Installation();

  @BeforeEach
  void install() throws Exception {
    shop.installSchema();
  }

  @Test
  void should_replay_under_cdc() throws Exception {
    shop.start(shop.connector("outbox-cdc.json"));
    shop.append(1, 18, 3);
    appendBinary();
    List<String> originals = contents(shop.records(shop.topic(), 20));
    shop.await("SELECT bool_and(published_at IS NOT NULL) FROM outbox");
    String[] replay = {
      "replay", "--since", "2h", "--for-consumer", "shipping", "--follow-ups=drop"
    };

    assertThat(shop.ctl().run("replay", "--all", "--for-consumer=shipping", "-y").exits(2).err())
        .contains("--follow-ups publish", "--follow-ups drop");
    Ctl.Result declined = shop.ctl().answering("n").run(replay).exits(1);
    assertThat(declined.text())
        .contains("(2h ago)", shop.topic(), "20 events", "side effects")
        .containsPattern("OrderPlaced +18")
        .containsPattern("Deleted +1");
    assertThat(shop.texts("SELECT id FROM outbox_replays")).isEmpty();

    shop.ctl().answering("y").run(replay).exits(0);
    assertThat(shop.ctl().answering("y").run(replay).exits(0).out()).contains("--again");

    List<ConsumerRecord<String, String>> replayed = replays(40);
    assertThat(contents(replayed)).isEqualTo(originals);
    assertThat(replayed).allMatch(each -> headers(each).get("outboxReplayFor").equals("shipping"));
    assertThat(replayed)
        .allMatch(each -> headers(each).get("outboxReplayFollowUps").equals("drop"));

    shop.await("SELECT count(*) = 20 FROM outbox"); // the relay deletes the copies
    assertThat(shop.ctl().run("audit").exits(0).out()).contains("20 retained rows with 40 records");
  }

  @Test
  @Tag("extended")
  void should_resume_under_polling_when_it_was_killed(@TempDir Path folder) throws Exception {
    shop.start(shop.connector("outbox-polling.json").with("created.at.header", "true"));
    shop.append(1, 300, 7);
    List<String> originals = contents(shop.records(shop.topic(), 300));
    shop.await("SELECT bool_and(published_at IS NOT NULL) FROM outbox");
    String stored = "SELECT event::text FROM outbox AS event ORDER BY position LIMIT 300";
    List<String> before = shop.texts(stored);

    Process slow = shop.ctl().start(folder.resolve("log"), "replay", "--all", "--rate=5", "-y");
    try {
      shop.await("SELECT sent > 1 FROM outbox_replays");
    } finally {
      slow.destroyForcibly().waitFor();
    }
    assertThat(shop.texts("SELECT state FROM outbox_replays")).containsExactly("running");
    assertThat(shop.ctl().run("replay", "--aggregate-id=1", "-y").exits(1).err())
        .contains("--resume");

    assertThat(shop.ctl().run("replay", "--resume", "--dry-run").exits(0).out())
        .contains("at most 5 per second");
    assertThat(shop.ctl().run("replay", "--all", "--rate=0", "-y").exits(0).out())
        .contains("Resume replay", "without a rate limit");

    assertThat(contents(replays(600))).isEqualTo(originals);
    assertThat(shop.texts(stored)).isEqualTo(before);
    assertThat(shop.ctl().run("audit").exits(0).out()).contains("300 retained rows");
    assertThat(shop.ctl().run("replay", "--all", "--again", "--dry-run").exits(0).out())
        .contains("Publish 300 events");
  }

  @Test
  @Tag("extended")
  void should_fail_when_events_are_deleted_before_their_turn(@TempDir Path folder)
      throws Exception {
    Ctl ctl = shop.ctl().withoutConnect();
    Installation.broker().createTopic(shop.topic(), 1);
    shop.append(1, 300, 7);
    shop.run("UPDATE outbox SET published_at = now()");
    Process slow = ctl.start(folder.resolve("log"), "replay", "--all", "--rate=1", "-y");
    try {
      shop.await("SELECT sent > 0 FROM outbox_replays");
    } finally {
      slow.destroyForcibly().waitFor();
    }
    shop.run("DELETE FROM outbox WHERE position = 300");

    assertThat(ctl.run("replay", "--resume", "--rate=0", "-y").exits(1).err())
        .contains("1 were deleted before their turn");
  }

  @Test
  @Tag("extended")
  void should_select_cancel_and_refuse_without_sending() throws Exception {
    Ctl ctl = shop.ctl().withoutConnect();
    Installation.broker().createTopic(shop.topic(), 1);
    shop.append(1, 6, 3);
    assertThat(ctl.run("replay", "--all", "-y").exits(1).err())
        .contains("still wait for the relay");
    shop.run("UPDATE outbox SET published_at = now()");
    String kept = shop.texts("SELECT id FROM outbox").get(0);
    String gone = shop.texts("SELECT outbox_write('order', '1', 'Transient', '1')").get(0);

    assertThat(ctl.run("replay", "--aggregate-id=1", "--event-type=OrderPlaced", "--dry-run").out())
        .contains("Publish 2 events");
    assertThat(ctl.run("replay", "--id", kept + "," + gone, "-y").exits(1).err())
        .contains("1 of the 2 IDs", "transient");
    ctl.run("replay", "--id", UUID.randomUUID().toString(), "-y").exits(1);
    ctl.run("replay", "--aggregate-type=it's", "-y").exits(1);
    ctl.run("replay", "--until=2020-01-01", "-y").exits(1);
    for (String bad : List.of("-y", "--id=1", "--since=noon", "--since=2999-01-01")) {
      assertThat(ctl.run("replay", bad).exits(2).err()).hasLineCount(1);
    }
    assertThat(shop.texts("SELECT id FROM outbox_replays")).isEmpty();

    appendBinary();
    shop.run(
        "UPDATE outbox SET published_at = now() WHERE transient IS NULL",
        "SELECT outbox_cdc_register('outbox', 'outbox', carries_bytes => false)");
    assertThat(ctl.run("replay", "--all", "-y").exits(1).err())
        .contains("2 of the events have a binary");
    ctl.run("replay", "--event-type=OrderPlaced", "--dry-run").exits(0);
    shop.run("SELECT outbox_replay_start()");
    assertThat(ctl.run("replay", "--resume", "-y").exits(1).err())
        .contains("2 of the events have a binary");

    shop.run(
        "SELECT outbox_cdc_register('outbox', 'outbox', carries_bytes => true)",
        "SELECT pg_drop_replication_slot('outbox')");
    ctl.run("replay", "--cancel", "-y").exits(0);

    assertThat(shop.texts("SELECT state || sent FROM outbox_replays"))
        .containsExactly("cancelled0");
    assertThat(shop.texts("SELECT id FROM outbox_replay_queue")).isEmpty();

    ctl.run("replay", "--all", "-y").exits(0);
    assertThat(
            shop.texts("SELECT count(*) FROM outbox WHERE transient AND event_type <> 'Transient'"))
        .as("the copies that wait for the relay, although the slot is gone")
        .containsExactly("8");
  }

  private void appendBinary() throws Exception {
    shop.run(
        "SELECT outbox_allow_binary()",
        "SELECT outbox_append_bytes('%1$s', '1', 'Signed', '\\x00ff'), outbox_append_tombstone('%1$s', '2', 'Deleted')"
            .formatted(shop.name()));
  }

  private List<ConsumerRecord<String, String>> replays(int allRecords) {
    return shop.records(shop.topic(), allRecords).stream()
        .filter(record -> headers(record).containsKey("outboxReplayId"))
        .toList();
  }

  /** Grouped by key and otherwise in order, without the headers that a replay may change. */
  private static List<String> contents(List<ConsumerRecord<String, String>> records) {
    return records.stream()
        .sorted((one, other) -> one.key().compareTo(other.key()))
        .map(record -> {
          Map<String, String> headers = headers(record);
          headers.keySet().removeIf(name -> name.matches("outboxReplay.*|__debezium.*"));
          return record.key() + record.value() + headers;
        })
        .toList();
  }

  private static Map<String, String> headers(ConsumerRecord<String, String> record) {
    Map<String, String> headers = new TreeMap<>();
    record.headers().forEach(each -> headers.put(each.key(), new String(each.value(), UTF_8)));
    return headers;
  }
}
