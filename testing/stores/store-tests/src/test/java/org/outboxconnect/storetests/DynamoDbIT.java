package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.document.internal.EventCollection;
import org.outboxconnect.document.internal.Items;
import org.outboxconnect.documentdemo.DynamoDbShop;
import org.outboxconnect.dynamodb.DynamoDbInbox;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.document.MotoServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.testing.RequiredTool;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsRequest;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;

@Tag("extended")
@SuppressWarnings("try")
@RequiredTool("moto_server")
class DynamoDbIT extends DocumentStoreIT<DynamoDbTestStore> {

  private final DynamoDbClient client = DynamoDbTestStore.CLIENT;

  DynamoDbIT() {
    super(new DynamoDbTestStore());
  }

  /** The emulator needs a minute for it. */
  @Test
  @Tag("soak")
  @Override
  @SuppressWarnings("JUnitMethodInvoked") // An override only moves a test to another tier.
  void should_keep_order_in_a_backlog_of_several_pages_and_batches() {
    super.should_keep_order_in_a_backlog_of_several_pages_and_batches();
  }

  @Test
  void should_extend_a_request_in_order_and_recognize_a_faster_writer() {
    store.install();
    List<OutboxEvent> events = List.of(received.event("a"), received.event("a"));
    TransactWriteItemsRequest late =
        store.writer.append(DynamoDbTestStore.NOTHING, List.of(received.event("a")));
    client.transactWriteItems(
        store.writer.append(
            store.writer.append(DynamoDbTestStore.NOTHING, events.subList(0, 1)),
            events.subList(1, 2)));

    assertThatThrownBy(() -> client.transactWriteItems(late))
        .isInstanceOfSatisfying(
            TransactionCanceledException.class,
            e -> assertThat(store.writer.isConflict(late, e)).isTrue());
    try (OutboxRelay relay = relay().start()) {
      assertThat(received.await(2)).isEqualTo(Received.idsOf(events));
    }
  }

  @Test
  void should_tell_a_duplicate_from_a_failed_condition_of_the_handler() {
    store.install();
    DynamoDbShop.createTable(client, store.name);
    TransactWriteItemsRequest once =
        TransactWriteItemsRequest.builder()
            .transactItems(
                TransactWriteItem.builder()
                    .put(put ->
                        put.tableName(store.name)
                            .item(Map.of("entry", fromS("x")))
                            .conditionExpression("attribute_not_exists(entry)"))
                    .build())
            .build();
    DynamoDbInbox inbox =
        DynamoDbInbox.of(store.name + ".inbox", "shipping", TestStore.INBOX_RETENTION);
    Consumer<TransactWriteItemsRequest> send =
        request -> store.writer.write(request, List.of(received.event("a")));
    UUID id = UUID.randomUUID();

    assertThat(inbox.apply(id, once, send)).isEqualTo(InboxOutcome.FIRST_TIME);
    assertThat(inbox.apply(id, once, send)).isEqualTo(InboxOutcome.DUPLICATE);
    assertThatThrownBy(() -> inbox.apply(UUID.randomUUID(), once, send))
        .isInstanceOf(TransactionCanceledException.class);
    assertThat(store.outbox().status().waiting()).isOne();
  }

  @Test
  void should_write_the_largest_event_and_refuse_what_exceeds_a_limit() {
    store.install();
    IntFunction<OutboxEvent> binary =
        bytes ->
            OutboxEvent.builder()
                .aggregateType("a")
                .aggregateId("b")
                .eventType("c")
                .header("h", "x".repeat(60_000))
                .payloadBytes(new byte[bytes], "a/b")
                .build();
    store.write(List.of(binary.apply(255_000)));

    assertThatThrownBy(() -> store.write(List.of(binary.apply(255_001))))
        .hasMessageContainingAll("255000", "payloadStore");
    assertThatThrownBy(
            () -> store.write(Stream.generate(() -> binary.apply(255_000)).limit(11).toList()))
        .hasMessageContaining("4 MiB");
    assertThatThrownBy(
            () -> store.write(Stream.generate(() -> received.event("a")).limit(100).toList()))
        .hasMessageContaining("101 actions");
    assertThatThrownBy(() -> store.write(List.of(received.event("x".repeat(2_048)))))
        .hasMessageContaining("2,048");
  }

  @Test
  void should_deliver_and_report_while_the_stream_is_broken() throws Exception {
    store.install();
    try (AutoCloseable broken = DynamoDbTestStore.SERVER.deny("GetRecords");
        OutboxRelay relay = relay().setting("session.timeout.ms", "5000").start()) {
      Wait.require(
          "the report",
          TestStore.PATIENCE,
          () -> rules(store.admin().check()).contains("change-feed"));
      store.write(List.of(received.event("a")));

      assertThat(received.await(1)).containsOnlyKeys("a");
    }
  }

  @Test
  void should_send_nothing_twice_while_marks_are_throttled() throws Exception {
    store.install();
    List<OutboxEvent> events =
        IntStream.range(0, 80).mapToObj(number -> received.event("a" + number % 40)).toList();
    Items.chunks(events, 40).forEach(store::write);
    int before = DynamoDbTestStore.SERVER.throttledUpdates();

    try (AutoCloseable throttled = DynamoDbTestStore.SERVER.throttleUpdates(5);
        OutboxRelay relay = relay().start()) {
      awaitNoBacklog();
    }

    assertThat(DynamoDbTestStore.SERVER.throttledUpdates() - before).isGreaterThan(events.size());
    assertThat(received.all()).hasSameSizeAs(events).doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @ValueSource(strings = {"Query", "None"})
  void should_continue_after_the_events_of_a_backup_whose_counter_is_behind(String denied)
      throws Exception {
    store.install();
    store.write(List.of(received.event("a")));
    List.of(2, 3)
        .forEach(
            sequence -> store.insert(UUID.randomUUID().toString(), item("a", sequence, 3, "{}")));
    OutboxEvent next = received.event("a");

    try (AutoCloseable policy = DynamoDbTestStore.SERVER.deny(denied)) {
      store.write(List.of(next));
    }

    assertThat(store.events().fetch(List.of("4 %s a".formatted(received.type)), false))
        .extracting(item -> item.event().id())
        .containsExactly(next.id().toString());
  }

  @Test
  void should_replay_one_aggregate_without_a_scan() throws Exception {
    store.install();
    store.write(List.of(received.event("a"), received.event("a"), received.event("b")));
    EventCollection events = store.events();
    events.mark(
        events.backlog().stream().toList(), Instant.now(), Instant.now().plusSeconds(600), false);

    try (AutoCloseable policy = DynamoDbTestStore.SERVER.deny("Scan")) {
      var selection = new OutboxAdmin.Selection(null, received.type, "a", null, null, null);
      assertThat(store.outbox().replay(selection, UUID.randomUUID(), null).advance(9)).isEqualTo(2);
    }
  }

  @Test
  void should_get_credentials_for_an_sso_profile_with_only_its_archive(@TempDir Path home)
      throws Exception {
    store.install();
    Path cache = Files.createDirectories(home.resolve(".aws/sso/cache"));
    Files.writeString(
        home.resolve(".aws/config"),
        """
        [default]
        sso_session = a
        sso_account_id = 1
        sso_role_name = relay
        [sso-session a]
        sso_region = eu-west-1
        sso_start_url = http://127.0.0.1/start
        """);
    HttpServer portal =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1);
    portal.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(200, 0);
            exchange
                .getResponseBody()
                .write(
                    """
                    {"roleCredentials": {"accessKeyId": "dummy", "secretAccessKey": "dummy", "sessionToken": "dummy", "expiration": 4102444800000}}\
                    """
                        .getBytes(StandardCharsets.UTF_8));
          }
        });
    portal.start();
    Map<String, String> environment =
        Map.of(
            "HOME",
            home.toString(),
            "AWS_EC2_METADATA_DISABLED",
            "true",
            "AWS_ENDPOINT_URL",
            MotoServer.endpoint(portal.getAddress().getPort()).toString());
    Tools tools = new Tools(store, home);
    try {
      assertThat(tools.outboxctl(3, "status", environment))
          .contains("SSO session", "aws sso login");

      // The file's name is the SHA-1 of the session's.
      Files.writeString(
          cache.resolve("86f7e437faa5a7fce15d1ddcb9eaeaea377667b8.json"),
          """
          {"accessToken": "dummy", "expiresAt": "2100-01-01T00:00:00Z"}\
          """);
      assertThat(tools.outboxctl(1, "status", environment)).contains("no relay is polling");
    } finally {
      portal.stop(0);
    }
  }
}
