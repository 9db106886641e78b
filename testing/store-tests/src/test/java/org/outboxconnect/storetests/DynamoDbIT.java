package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.documentdemo.DynamoDbShop;
import org.outboxconnect.dynamodb.DynamoDbInbox;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.RequiredTool;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsRequest;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;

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
                    .put(
                        put ->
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
}
