package org.outboxconnect.operations.internal.undelivered;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;

/** The commands for parked events, on rows that the test has stored in the relay's place. */
@Tag("extended")
class ParkedIT {

  @RegisterExtension final Installation db = new Installation();

  private Ctl owner() {
    return db.ctl().withoutConnect().withoutKafka();
  }

  private Ctl memberOf(String purpose) throws SQLException {
    String login = db.name() + purpose;
    db.run("CREATE ROLE %s LOGIN PASSWORD 'secret' IN ROLE outbox_%s".formatted(login, purpose));
    return owner().with("OUTBOXCTL_URL", db.url(login, "secret"));
  }

  private String hold(String state, int hash, String payload) throws SQLException {
    return holdEvent(state, hash, "'order', 'k', 'Placed', '%s', '{}'".formatted(payload));
  }

  private String holdEvent(String state, int hash, String columns) throws SQLException {
    String id = UUID.randomUUID().toString();
    db.run(
        """
        WITH event AS (
          INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, transient) VALUES ('%s', %s, true) RETURNING *)
        SELECT outbox_cdc_list_held('outbox', 'outbox', ARRAY[position], ARRAY[id], '{%d}', '{orders}', '{%s}', '{topic-key}') FROM event
        """
            .formatted(id, columns, hash, state));
    return id;
  }

  @ParameterizedTest
  @ValueSource(strings = {"cdc", "switching", "polling"})
  void should_discard_any_pending_event_only_by_its_id(String relay) throws Exception {
    db.installSchema();
    db.write(1, 2);
    db.append(3, 3, 1);
    db.run("SELECT outbox_set_relay('%s')".formatted(relay));
    List<String> ids = db.texts("SELECT id FROM outbox ORDER BY position");
    Ctl housekeeper = memberOf("housekeeper");
    housekeeper.run("parked", "discard", "--all", "-y").exits(0);
    housekeeper.run("parked", "discard", "--aggregate-type", db.name(), "-y").exits(0);
    assertThat(db.texts("SELECT id FROM outbox WHERE published_at IS NULL")).hasSize(3);

    assertThat(housekeeper.run("parked", "discard", ids.get(0), ids.get(2), "-y").exits(0).text())
        .contains("0 parked and 2 waiting", "has already read can still arrive");

    assertThat(db.texts("SELECT id FROM outbox WHERE published_at IS NULL"))
        .containsExactly(ids.get(1));
    assertThat(db.texts("SELECT id FROM outbox WHERE published_at IS NOT NULL"))
        .containsExactly(ids.get(2));
    assertThat(db.texts("SELECT event_id FROM outbox_replay_events()")).isEmpty();
    housekeeper.run("parked", "discard", ids.get(0), ids.get(2), "-y").exits(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--all", "--reason=topic-name --include-waiting"})
  void should_delete_a_transient_event_that_the_polling_relay_has_parked(String options)
      throws Exception {
    db.installSchema();
    db.write(1, 1);
    db.run(
        "SELECT outbox_set_relay('switching')",
        "INSERT INTO outbox_parked (event_id, aggregate_type, aggregate_id, reason, attempts, state)"
            + " SELECT id, aggregate_type, aggregate_id, 'topic-name', 1, 'parked' FROM outbox");

    memberOf(options.equals("--all") ? "housekeeper" : "owner")
        .run(("parked discard -y " + options).split(" "))
        .exits(0);

    assertThat(db.texts("SELECT id FROM outbox UNION ALL SELECT event_id FROM outbox_parked"))
        .isEmpty();
  }

  @Test
  void should_name_a_topic_that_waits_and_discard_its_events_only_by_id() throws Exception {
    db.installSchema();
    db.run("SELECT outbox_set_relay('cdc')");
    hold("parked", 1, "1");
    String waiting = hold("topic_missing", 2, "2");
    db.run("UPDATE outbox_held SET holds_topic = state = 'parked'");

    assertThat(owner().run("parked", "list").exits(0).out())
        .contains("all events for topic")
        .doesNotContain(waiting);
    owner().run("parked", "discard", "--all", "-y").exits(0);
    assertThat(owner().run("status").exits(1).out()).contains(waiting);
    assertThat(db.ctl().withoutConnect().run("recover", "-y").exits(1).err()).contains(waiting);
    owner().run("parked", "discard", waiting, "-y").exits(0);

    assertThat(db.texts("SELECT count(*) FROM outbox_held")).containsExactly("0");
  }

  @Test
  void should_resolve_held_events_with_the_privileges_of_each_role() throws Exception {
    db.installSchema();
    db.run("SELECT outbox_set_relay('cdc')");
    String record =
        """
        '__topic.orders', 'k', 'KafkaRecord',
        '{"key": "aw==", "topic": "orders", "value": "YWJj", "headers": [], "partition": 7, "timestamp": 1}',
        '{"__connect.outbox.payload": "bytes"}'
        """;
    String parked = holdEvent("parked", 1, record);
    holdEvent("queued", 1, record);
    String message = hold("parked", 2, "4711");
    Ctl housekeeper = memberOf("housekeeper");

    assertThat(memberOf("monitor").run("status").exits(1).out())
        .contains("the relay parked it (topic-key", "2 events parked in all");
    assertThat(
            housekeeper.run("parked", "list", "-o", "json").exits(0).json().findValuesAsText("id"))
        .containsExactly(parked, message);
    assertThat(housekeeper.run("parked", "list").exits(0).out())
        .containsPattern("LAST_AT +TOPIC +AGGREGATE_TYPE +KEY\\R.* orders +- +-");
    assertThat(owner().run("parked", "list").exits(0).out())
        .containsPattern(" orders +__topic.orders +k\\R");
    Ctl.Result denied = housekeeper.run("parked", "show", parked).exits(1);
    assertThat(denied.out()).isEmpty();
    assertThat(denied.err()).contains("may not read the content", "outbox_owner");
    assertThat(db.ctl().withoutConnect().run("recover", "-y").exits(1).err())
        .contains("the relay parked it");
    JsonNode shown =
        owner().run("parked", "show", parked, "--payload", "-o", "json").exits(0).json();
    assertThat(shown.at("/parked/topic").asText()).isEqualTo("orders");
    assertThat(shown.at("/event/payload_bytes").asInt()).isEqualTo(3);
    assertThat(shown.at("/event/later_events_waiting").asInt()).isEqualTo(1);
    assertThat(shown.at("/content/payload").asText()).isEqualTo("abc");
    assertThat(owner().run("parked", "show", message, "--payload").exits(0).out()).contains("4711");
    assertThat(owner().run("uninstall", "-y").exits(1).err())
        .contains("3 event(s) are undelivered");

    assertThat(owner().run("parked", "retry", "--all", "--set=key=", "-y").exits(1).err())
        .contains(message + " has no explicit topic");
    owner().run("parked", "retry", parked, "--set=partition=-1", "-y").exits(2);
    var moved =
        owner()
            .run(
                "parked",
                "retry",
                parked,
                "--set=topic=other",
                "--set=partition=",
                "--set=key=",
                "--set=timestamp=1970-01-01T00:00:02Z",
                "-y")
            .exits(0);
    assertThat(moved.text()).contains("even newer ones");
    assertThat(housekeeper.run("parked", "discard", message, "-y").exits(0).text())
        .contains("gone for good");
    assertThat(
            db.texts(
                "SELECT state || ' ' || payload FROM outbox_held JOIN outbox ON id = event_id ORDER BY position"))
        .hasSize(2)
        .first()
        .isEqualTo(
            "queued {\"key\": null, \"topic\": \"other\", \"value\": \"YWJj\", \"headers\": [], \"partition\": null, \"timestamp\": 2000}");

    owner().run("uninstall", "--discard-undelivered", "-y").exits(0);
    assertThat(
            db.texts(
                "SELECT relname FROM pg_class WHERE relname ~ '^outbox' UNION SELECT proname FROM pg_proc WHERE proname ~ '^outbox'"))
        .isEmpty();
  }

  @Test
  void should_correct_an_event_that_the_polling_relay_has_parked() throws Exception {
    db.installSchema();
    db.run("SELECT outbox_create_polling()");
    db.append(1, 1, 1);
    db.run(
        "INSERT INTO outbox_parked (event_id, aggregate_type, aggregate_id, reason, attempts, state)"
            + " SELECT id, aggregate_type, aggregate_id, 'size', 1, 'parked' FROM outbox");
    String id = db.texts("SELECT id FROM outbox").get(0);
    assertThat(owner().run("parked", "list", "-o", "json").json().at("/parked/0/key").asText())
        .isEqualTo(db.texts("SELECT aggregate_id FROM outbox").get(0));
    assertThat(db.ctl().withoutConnect().run("recover", "-y").exits(1).err()).contains("parked");

    assertThat(owner().run("parked", "retry", id, "--set=payload={secret", "-y").exits(1).err())
        .contains("not JSON")
        .doesNotContain("secret");
    owner()
        .run("parked", "retry", id, "--set=payload=[1]", "--set=event_type=Fixed", "-y")
        .exits(0);

    assertThat(
            db.texts(
                "SELECT concat_ws(' ', event_type, payload, state) FROM outbox, outbox_parked"))
        .containsExactly("Fixed [1] released");
  }

  @Test
  void should_fail_when_the_topic_filter_skips_an_event_of_an_unknown_topic() throws Exception {
    db.installSchema();
    db.run("SELECT outbox_set_relay('cdc')");
    hold("parked", 1, "1");
    db.run("SELECT outbox_create_polling()");
    db.append(1, 1, 1);
    db.run(
        "INSERT INTO outbox_parked (event_id, aggregate_type, aggregate_id, reason, attempts, state)"
            + " SELECT id, aggregate_type, aggregate_id, 'size', 1, 'parked' FROM outbox WHERE position = 2");

    assertThat(owner().run("parked", "discard", "--topic=orders", "-y").exits(1).text())
        .contains("--topic skips", "Discarded");

    assertThat(db.texts("SELECT event_id FROM outbox_held")).isEmpty();
    assertThat(db.texts("SELECT state FROM outbox_parked")).containsExactly("parked");
  }

  @Test
  void should_resolve_queued_events_by_id_without_a_relay() throws Exception {
    db.installSchema();
    db.run("SELECT outbox_set_relay('cdc')");
    String first = hold("queued", 1, "1");
    String parked = hold("parked", 1, "2");
    String middle = hold("queued", 1, "3");
    hold("queued", 1, "4");
    Ctl housekeeper = memberOf("housekeeper");

    assertThat(housekeeper.run("parked", "retry", middle, "-y").exits(1).err())
        .contains("waits for " + parked);
    owner().run("parked", "retry", middle, "--set=payload=30", "-y").exits(0);
    housekeeper.run("parked", "discard", first, "-y").exits(0);
    assertThat(housekeeper.run("parked", "discard", first, "-y").exits(1).err())
        .contains("not parked: " + first);
    housekeeper.run("parked", "discard", "--topic=other", "-y").exits(0);
    housekeeper.run("parked", "discard", "--topic=orders", middle, "-y").exits(2);

    assertThat(
            db.texts(
                "SELECT state || ' ' || payload FROM outbox_held JOIN outbox ON id = event_id ORDER BY position"))
        .containsExactly("parked 2", "queued 30", "queued 4");
  }

  @ParameterizedTest
  @CsvSource({
    "parked, topic-key, 0, 2",
    "parked, partition, 0, 3",
    "topic_missing, topic_missing, 0, ''",
    "parked, DataException, 1, 123"
  })
  void should_include_only_waiting_events_with_a_proven_fault(
      String state, String reason, int code, String left) throws Exception {
    db.installSchema();
    String record =
        """
        '__topic.orders', 'k', 'KafkaRecord', '{"key": %s, "topic": "orders", "value": "YWJj", "headers": [], "partition": %d, "timestamp": 1}',
        '{"__connect.outbox.payload": "bytes"}'
        """;
    holdEvent(state, 1, record.formatted("null", 7));
    holdEvent("queued", 1, record.formatted("\"aw==\"", 7));
    holdEvent("queued", 1, record.formatted("null", 0));
    db.run("UPDATE outbox_held SET reason = '%s'".formatted(reason));

    owner().run("parked", "discard", "--reason", reason, "--include-waiting", "-y").exits(code);

    assertThat(String.join("", db.texts("SELECT row_position FROM outbox_held ORDER BY 1")))
        .isEqualTo(left);
  }
}
