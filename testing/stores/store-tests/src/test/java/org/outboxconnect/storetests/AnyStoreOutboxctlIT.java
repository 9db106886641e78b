package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.sql.Connection;
import java.time.Clock;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.operations.internal.Outboxctl;
import org.outboxconnect.operations.internal.cli.Json;
import org.outboxconnect.operations.internal.cli.Terminal;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.RelayStatus;
import org.outboxconnect.storeadmin.internal.Replays;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/** What the common commands do in every store. */
@Tag("ci")
@SuppressWarnings("try") // relays work in the background
abstract class AnyStoreOutboxctlIT<S extends OperatedStore> {
  final S store;
  final Received received = new Received();
  final StoreAdmin admin;

  AnyStoreOutboxctlIT(S store) {
    this.store = store;
    this.admin = StoreAdmin.of(StoreUrl.parse(store.url(), null, null), TestStore.PATIENCE);
  }

  void install() throws Exception {
    run(0, "install --inbox --yes");
  }

  /** The name that was released for this store. */
  String parkedRule() {
    return "events-parked";
  }

  /** Whether a replay keeps its events from cleanup, and can follow one that is not yet sent. */
  boolean queuesReplays() {
    return false;
  }

  /** A login that has only the privileges to handle parked events. */
  String onCallUrl() {
    return store.url();
  }

  record Result(String out, String text) {
    JsonNode json() throws IOException {
      return Json.MAPPER.readTree(out);
    }
  }

  Result run(int exitCode, String command) {
    return run(exitCode, command, store.url());
  }

  static Result run(int exitCode, String command, String url) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    Map<String, String> environment =
        new HashMap<>(Map.of("HOME", "/nonexistent", "OUTBOXCTL_URL", url));
    if (command.startsWith("replay") && !command.contains("--not-compacted")) {
      environment.put("OUTBOXCTL_BOOTSTRAP_SERVER", TestStore.broker().bootstrapServers());
    }
    Terminal terminal =
        new Terminal(
            new BufferedReader(new StringReader("")),
            new PrintWriter(out),
            new PrintWriter(err),
            false,
            environment,
            Clock.systemUTC());
    int code = Outboxctl.run(terminal, command.split(" ", -1));
    assertThat(code).as("exit code of %s:%n%s%s", command, out, err).isEqualTo(exitCode);
    return new Result(out.toString(), out.toString() + err);
  }

  RelayStatus status() {
    return admin.outbox("outbox").status();
  }

  void awaitPublished() {
    Wait.require("the marks", TestStore.PATIENCE, () -> status().waiting() == 0);
  }

  @BeforeEach
  void installIntoEmptyDatabase() throws Exception {
    assertThat(run(1, "status").text).contains("outboxctl install");
    install();
  }

  @AfterEach
  void close() {
    admin.close();
    received.close();
    store.close();
  }

  @Test
  void should_report_retry_and_discard_parked_events_and_replay_a_discarded_one_only_by_id()
      throws Exception {
    byte[] bytes = new byte[6_001];
    Arrays.fill(bytes, (byte) -1);
    OutboxEvent retried =
        OutboxEvent.of(received.type, "a", "Changed", '"' + "private".repeat(900) + '"');
    OutboxEvent discarded =
        OutboxEvent.builder()
            .aggregateType(received.type)
            .aggregateId("b")
            .eventType("Changed")
            .payloadBytes(bytes, "application/octet-stream")
            .build();
    OutboxEvent waiting = received.event("b");
    store.write(List.of(retried, discarded, waiting));
    assertThat(run(1, "status").text).contains("no relay is polling the outbox");
    assertThat(run(1, "doctor").text).contains("no-relay").doesNotContain("is outdated");

    try (OutboxRelay relay =
        TestStore.relay(store.url())
            .instanceName("one")
            .setting("payload.max.bytes", "5000")
            .start()) {
      Wait.require("two parked events", TestStore.PATIENCE, () -> status().parked().count() == 2);
      assertThat(run(1, "status --max-delay 0s").text)
          .contains("one (64 of 64 buckets)", "2 events parked in all", "List all parked events");
      assertParkedRuleHasBothNames();
      assertThat(run(0, "parked list", onCallUrl()).text)
          .contains(retried.id().toString(), discarded.id().toString(), "record-size");
      assertThat(run(0, "parked list -o json").json().findValuesAsText("aggregate_type"))
          .containsExactly(received.type, received.type);
      assertThat(run(0, "parked show " + retried.id()).text).doesNotContain("private");
      assertThat(run(0, "parked show --payload " + discarded.id()).text)
          .containsPattern("later_events_waiting: +1")
          .containsPattern("payload_form: +base64\\spayload: +/+w==");
      run(2, "parked discard --yes", onCallUrl());
      assertThat(run(1, "parked retry --yes " + waiting.id(), onCallUrl()).text)
          .contains("is not parked", "Nothing to do");
      run(
          0,
          "parked discard --yes " + discarded.id().toString().toUpperCase(Locale.ROOT),
          onCallUrl());
      assertThat(received.await(1)).isEqualTo(Received.idsOf(List.of(waiting)));
    }
    try (OutboxRelay relay = TestStore.relay(store.url()).start()) {
      run(0, "parked retry --all --yes", onCallUrl());
      awaitPublished();
      JsonNode replay = run(0, "replay --all --yes -o json").json();
      assertThat(replay.get("discarded").asInt()).isOne();
      assertThat(replay.at("/replay/sent").asInt()).isEqualTo(2);
      awaitPublished();
      assertThat(received.all()).containsOnly(retried.id(), waiting.id()).hasSize(4);

      String forOne = "replay --yes --for-consumer stock --follow-ups publish --id ";
      assertThat(run(1, forOne + discarded.id()).text).contains("no other consumer has received");
      run(0, "replay --yes --id " + discarded.id());
      assertThat(received.await(3).get("b")).containsExactly(waiting.id(), discarded.id());
    }
  }

  @Test
  void should_group_parked_events_and_resolve_waiting_ones() throws Exception {
    String large = '"' + "x".repeat(6_000) + '"';
    OutboxEvent unwanted = received.event("a");
    OutboxEvent valid = received.event("a");
    store.write(List.of(OutboxEvent.of(received.type, "a", "Changed", large)));
    try (OutboxRelay relay =
        TestStore.relay(store.url()).setting("payload.max.bytes", "5000").start()) {
      Wait.require("a parked event", TestStore.PATIENCE, () -> status().parked().count() == 1);
      store.write(List.of(unwanted, OutboxEvent.of(received.type, "a", "Changed", large), valid));
      assertThat(run(0, "parked list --group", onCallUrl()).text)
          .containsPattern("record-size .* 1 +3 ");
      assertThat(run(1, "parked discard --yes --topic orders").text).contains("--aggregate-type");
      boolean canCorrect = !store.url().matches("(mongodb|dynamodb|firestore).*");
      run(canCorrect ? 0 : 1, "parked retry --yes --set event_type=Fixed " + valid.id());

      run(0, "parked discard --yes " + unwanted.id(), onCallUrl());
      assertThat(
              run(0, "parked discard --yes --reason record-size --include-waiting --max-bytes 5000")
                  .text)
          .contains("1 parked and 1 waiting event");

      awaitPublished();
      assertThat(received.all()).containsExactly(valid.id());
    }
  }

  @Test
  void should_find_an_event_in_each_state() throws Exception {
    OutboxEvent delivered = received.event("a");
    OutboxEvent parked =
        OutboxEvent.of(received.type, "b", "Changed", '"' + "x".repeat(6_000) + '"');
    OutboxEvent held = received.event("b");
    store.write(List.of(delivered, parked, held));
    String ofKey = "--key b --aggregate-type " + received.type;
    assertThat(find(1, "--id " + delivered.id())).containsExactly("pending");

    try (OutboxRelay relay =
        TestStore.relay(store.url()).setting("payload.max.bytes", "5000").start()) {
      Wait.require(
          "a parked and a delivered event",
          TestStore.PATIENCE,
          () -> status().parked().count() == 1 && status().waiting() == 2);
      assertThat(find(0, "--id " + delivered.id())).containsExactly("retained", "delivered");
      assertThat(find(1, ofKey)).containsExactly("parked", "held");

      run(0, "parked discard --yes " + parked.id());
      awaitPublished();
      assertThat(find(1, ofKey)).containsExactly("discarded", "retained", "delivered");
      assertThat(find(0, "--key a --topic " + received.type + ".events"))
          .containsExactly("retained", "delivered");
    }
    Optional<DataSource> inbox = admin.inbox().dataSource();
    if (inbox.isPresent()) {
      try (Connection connection = inbox.get().getConnection()) {
        connection.setAutoCommit(false);
        for (String consumer : List.of("billing", "stock")) {
          assertThat(Inbox.forConsumer(consumer).record(connection, delivered.id()))
              .isEqualTo(InboxOutcome.FIRST_TIME);
        }
        connection.commit();
      }
      assertThat(find(0, "--id " + delivered.id())).endsWith("delivered", "applied", "applied");
    }
  }

  /** Returns the states that {@code find} reports. */
  private List<String> find(int exitCode, String options) throws IOException {
    String kafka = " -o json --bootstrap-server " + TestStore.broker().bootstrapServers();
    return run(exitCode, "find " + options + kafka).json().findValuesAsText("state");
  }

  private void assertParkedRuleHasBothNames() throws IOException {
    JsonNode findings = run(1, "doctor -o json").json().get("findings");
    assertThat(findings.findValuesAsText("rule")).contains(parkedRule());
    for (String name : List.of("parked-events", "events-parked")) {
      assertThat(findings.toString()).contains(name);
      String others =
          String.join(",", findings.findValuesAsText("rule")).replace(parkedRule(), name);
      // The relay reports its delay and its errors a moment after it has parked the events.
      String ignored = "relay-delayed,publish-errors,key-converter,parked," + others;
      assertThat(run(0, "doctor --ignore " + ignored).text)
          .contains("--ignore [parked] has no effect")
          .containsOnlyOnce("has no effect");
    }
  }

  @Test
  void should_replay_once_resume_cancel_and_clean_up() throws Exception {
    store.write(List.of(received.event("a"), received.event("a"), received.event("b")));
    try (OutboxRelay relay = TestStore.relay(store.url()).start()) {
      awaitPublished();
      assertThat(run(1, "replay --yes --id " + UUID.randomUUID()).text)
          .contains("No retained event");
      assertThat(
              run(0, "replay --dry-run --not-compacted --topic " + received.type + ".events").text)
          .contains("Publish 3 events");
      assertThat(run(2, "replay --dry-run --not-compacted --topic other").text)
          .contains("must come from Kafka");

      String command = "replay --all --for-consumer shipping --yes -o json";
      assertThat(run(2, command).text).contains("--follow-ups drop");
      JsonNode replay = run(0, command + " --follow-ups drop").json();
      assertThat(replay.get("event_types"))
          .hasToString("[{\"event_type\":\"Changed\",\"events\":3}]");
      assertThat(run(1, command + " --follow-ups publish").text).contains("has --follow-ups drop");
      assertThat(replay.fieldNames())
          .toIterable()
          .contains("topics", "aggregate_types", "discarded", "replay");
      assertThat(replay.at("/topics/0/topic").asText()).isEqualTo(received.type + ".events");
      assertThat(replay.at("/aggregate_types/0/events").asInt()).isEqualTo(3);
      assertThat(replay.at("/replay/for_consumer").asText()).isEqualTo("shipping");
      store.write(List.of(received.event("later")));
      awaitPublished();
      Result repeated = run(0, command);
      assertThat(repeated.text).contains("Add --again");
      assertThat(repeated.json().fieldNames())
          .toIterable()
          .contains("topics", "aggregate_types", "discarded", "replay");
      awaitPublished();
      assertThat(received.all()).hasSize(3 + 3 + 1);

      Replays interrupted = admin.outbox("outbox").replays();
      Replays.Run first = startReplay(interrupted, "first");
      assertThat(run(0, "replay --resume --dry-run").text).contains("at most 1000 per second");
      interrupted.recordRate(first, 70);
      assertThat(run(0, "replay --resume --dry-run").text).contains("at most 70 per second");
      assertThat(run(1, "status").text).contains("replay --resume");
      assertThat(run(1, "replay --event-type Changed --yes").text).contains("--resume");
      assertThat(run(0, "replay --resume --yes -o json").json().at("/replay/sent").asInt())
          .isEqualTo(4);
      awaitPublished();
      assertThat(interrupted.advance(first, 9).sent())
          .as("a second process sends nothing twice")
          .isEqualTo(4);
      startReplay(admin.outbox("outbox").replays(), "second");
      assertThat(run(0, "replay --cancel --yes -o json").json().at("/replay/state").asText())
          .isEqualTo("cancelled");
      assertThat(run(0, "replay --resume --yes").text).contains("no unfinished replay");
      awaitPublished();
      assertThat(received.all()).hasSize(7 + 4 + 1);
      assertThat(received.followUps).containsExactly("drop", "drop", "drop");
      run(0, "status");
    }
    assertThat(run(0, "cleanup --keep 30d --yes").text)
        .contains(
            admin.outbox("outbox").expiry().isPresent()
                ? "raise outbox.housekeeping.retention"
                : "keeps the events")
        .doesNotContain(": deleted");
    assertThat(run(0, "cleanup --keep 0s --yes").text).containsPattern("deleted \\d+ rows");
    run(1, "replay --all --again --yes");
  }

  @Test
  void should_refuse_old_events_for_a_compacted_explicit_topic() throws Exception {
    String topic = received.type + ".state";
    TestStore.broker().createTopic(topic, 1, Map.of("cleanup.policy", "compact"));
    try (OutboxRelay relay =
        TestStore.relay(store.url()).setting("explicit.topics", topic).start()) {
      store.write(List.of(received.event("started")));
      awaitPublished();
      store.write(List.of(state(topic, "Old"), state(topic, "New"), received.event("a")));
      awaitPublished();

      assertThat(run(1, "replay --event-type Old --yes").text).contains(topic, "is compacted");
      assertThat(run(0, "replay --event-type New --yes").text).contains(topic);
      awaitPublished();
    }
    store.write(List.of(state(topic, "Pending")));
    assertThat(run(1, "replay --all --yes").text).contains(topic, "is compacted");
  }

  private OutboxEvent state(String topic, String eventType) {
    return OutboxEvent.builder()
        .topic(topic)
        .aggregateType(received.type)
        .aggregateId("a")
        .eventType(eventType)
        .payloadJson("{}")
        .build();
  }

  /** It stops after one event. */
  private static Replays.Run startReplay(Replays replays, String label) {
    OutboxAdmin.Selection all = new OutboxAdmin.Selection(null, null, null, null, null, null);
    Replays.Run run = replays.advance(replays.prepare(all, label, null, false).start().get(), 1);
    assertThat(run.sent()).isOne();
    return run;
  }

  @Test
  void should_never_claim_to_have_replayed_an_event_that_it_skipped() throws Exception {
    store.write(List.of(received.event("a"), received.event("b"), received.event("c")));
    try (OutboxRelay relay = TestStore.relay(store.url()).start()) {
      awaitPublished();
    }
    startReplay(admin.outbox("outbox").replays(), "interrupted");
    long deleted = admin.outbox("outbox").cleanUp(Duration.ZERO);
    Result resumed = run(queuesReplays() ? 0 : 1, "replay --resume --yes -o json");
    assertThat(resumed.json().at("/replay/sent").asInt()).isEqualTo(queuesReplays() ? 3 : 1);
    assertThat(resumed.text.contains("but 2 were deleted"))
        .as("after %d deletions", deleted)
        .isEqualTo(!queuesReplays());

    Result second =
        run(queuesReplays() ? 0 : 1, "replay --all --for-consumer other --follow-ups drop --yes");
    assertThat(second.text).contains(queuesReplays() ? "handed" : "still wait for the relay");
  }

  @Test
  void should_check_both_the_dead_letters_and_the_retention_of_an_inbox() throws Exception {
    String topic = received.type + ".events";
    boolean hasDeadLetters = store.addDeadLetter("shipping", topic, 7);
    List<String> rules =
        run(
                1,
                "doctor -o json --inbox-keep 1h --inbox-source shipping=%s --bootstrap-server %s"
                    .formatted(topic, TestStore.broker().bootstrapServers()))
            .json()
            .findValuesAsText("rule");
    if (hasDeadLetters) {
      assertThat(rules).contains("dead-letters", "inbox-retention");
      assertThat(run(1, "status -o json").json().at("/consumers/0/dead_letters").asInt()).isOne();
      assertThat(run(0, "dead-letters discard --yes %s:0:7".formatted(topic)).text)
          .contains("Discard 1 dead letter");
      assertThat(run(0, "dead-letters list").text).contains("no dead letters");
    } else {
      assertThat(rules).doesNotContain("dead-letters", "inbox-retention");
      assertThat(run(2, "dead-letters list").text).contains("keeps no dead letters");
    }
  }
}
