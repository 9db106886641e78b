package org.outboxconnect.demo;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/** The shop in a document store. */
final class DocumentShop extends Shop implements AutoCloseable {

  private final DocumentStore store;
  private final StoreAdmin admin;
  private final OutboxAdmin outbox;

  private DocumentShop(DocumentStore store) {
    this.store = store;
    this.admin = StoreAdmin.of(new StoreUrl(store.url(), null, null), Duration.ofMinutes(1));
    this.outbox = admin.outbox("outbox");
    Stream.of(outbox, admin.inbox())
        .forEach(part -> part.installation().ifPresent(change -> change.action().run()));
  }

  /** Null unless the store is one of these. */
  static @Nullable DocumentShop start(DemoOptions options) {
    return options
        .documentStore()
        .map(name ->
            ServiceLoader.load(DocumentStore.Provider.class)
                .findFirst()
                .orElseThrow(() ->
                    new DemoException(
                        "This copy of the demo has no document stores. [Hint: run ./demo.sh in a clone of the repository]"))
                .start(name))
        .map(DocumentShop::new)
        .orElse(null);
  }

  @Override
  Session<Change> openWriter(OutboxWriter unused, OrderTransaction forSql) {
    return change ->
        store.write(
            new DocumentStore.Entry(
                change.event().id().toString(), change.order().id(), change.order().version(), 0),
            change.event());
  }

  @Override
  Session<ConsumerRecords<String, String>> openHandler(Deduplication forSql) {
    AtomicLong position = new AtomicLong();
    return records ->
        records.forEach(record ->
            store.apply(
                new DocumentStore.Entry(
                    Shipments.eventId(record).toString(),
                    record.key(),
                    Order.versionIn(record.value()),
                    position.incrementAndGet())));
  }

  @Override
  String url() {
    return store.url();
  }

  @Override
  boolean relayConfirmed(String logPosition) {
    return outbox.status().waiting() == 0;
  }

  @Override
  boolean relayConnected() {
    return !outbox.status().instances().isEmpty();
  }

  @Override
  List<String> relayLogin() {
    return List.of();
  }

  @Override
  Map<String, String> relayEnvironment() {
    return store.environment();
  }

  private Set<String> eventIds(String collection) {
    return store.entries(collection).stream()
        .map(DocumentStore.Entry::eventId)
        .collect(Collectors.toSet());
  }

  private long onlyIn(String collection, String other) {
    Set<String> others = eventIds(other);
    return eventIds(collection).stream().filter(id -> !others.contains(id)).count();
  }

  @Override
  long written() {
    return eventIds(DocumentStore.ORDERS).size();
  }

  @Override
  long applied() {
    return eventIds(DocumentStore.SHIPMENTS).size();
  }

  @Override
  long lost() {
    return onlyIn(DocumentStore.ORDERS, DocumentStore.SHIPMENTS);
  }

  @Override
  long uncommitted() {
    return onlyIn(DocumentStore.SHIPMENTS, DocumentStore.ORDERS);
  }

  @Override
  long duplicatesApplied() {
    return store.entries(DocumentStore.SHIPMENTS).size() - applied();
  }

  @Override
  long outOfOrder() {
    Map<String, Long> highest = new HashMap<>();
    return store.entries(DocumentStore.SHIPMENTS).stream()
        .sorted(Comparator.comparingLong(DocumentStore.Entry::position))
        .filter(effect ->
            highest.merge(effect.orderId(), effect.version(), Math::max) > effect.version())
        .count();
  }

  /** Preparing a replay counts the published events, and changes nothing. */
  @Override
  long outboxRows() {
    OutboxAdmin.Selection all = new OutboxAdmin.Selection(null, null, null, null, null, null);
    return outbox.undelivered()
        + outbox.replay(all, UUID.randomUUID(), null).remaining().values().stream()
            .mapToLong(Long::longValue)
            .sum();
  }

  @Override
  public void close() {
    admin.close();
    store.close();
  }
}
