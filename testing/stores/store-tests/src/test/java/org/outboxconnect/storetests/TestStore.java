package org.outboxconnect.storetests;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.document.internal.EventCollection;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import org.outboxconnect.storeadmin.internal.StoreUrl;
import org.springframework.kafka.listener.MessageListener;

/**
 * A new database of a store, and what only its own client can do. Servers start on first use, and
 * end with the JVM.
 */
abstract class TestStore implements OperatedStore {

  static final Duration PATIENCE = Duration.ofSeconds(90);
  static final Duration INBOX_RETENTION = Duration.ofDays(14);
  private static final AtomicInteger NUMBER = new AtomicInteger();
  private static KafkaBroker broker;

  final String name = "test-" + NUMBER.incrementAndGet();
  private StoreAdmin admin;

  static synchronized KafkaBroker broker() {
    broker = broker == null ? KafkaBroker.start(WorkFolder.create()) : broker;
    return broker;
  }

  /** As in the name of its archive. */
  abstract String product();

  abstract int port();

  abstract String url(int port);

  @Override
  public String url() {
    return url(port());
  }

  Map<String, String> environment() {
    return Map.of();
  }

  /** Appends in a transaction that stays open. */
  abstract Open begin(List<OutboxEvent> events) throws Exception;

  interface Open {
    void end(boolean commits) throws Exception;
  }

  /** As an application would, with the retries of its client. */
  @Override
  public abstract void write(List<OutboxEvent> events);

  /** Records an ID, and writes an event if it is new. */
  abstract InboxOutcome consume(String consumer, UUID id, OutboxEvent effect);

  /** Writes an event as another language would, from the guide's table. No validator stops it. */
  void insert(Object id, Map<String, Object> fields) {
    Map<String, Object> all = new HashMap<>(fields);
    all.put("id", id);
    all.putIfAbsent("created_at", Instant.now());
    insert(all, false);
  }

  /** The same with any values, or without some. */
  abstract void insert(Map<String, Object> fields, boolean isValidated);

  abstract EventCollection events();

  /** The guide's listener, which stores a shipment for each record. */
  abstract MessageListener<String, byte[]> guideListener();

  abstract long shipments();

  /** The names of an event's fields. */
  abstract Set<String> fieldsOf(OutboxEvent event);

  abstract AutoCloseable blockMarking() throws Exception;

  /** The index keys and documents that the server has examined, if it counts them. */
  OptionalLong examined() {
    return OptionalLong.empty();
  }

  abstract void clearLeases();

  synchronized StoreAdmin admin() {
    admin = admin == null ? StoreAdmin.of(new StoreUrl(url(), null, null), PATIENCE) : admin;
    return admin;
  }

  OutboxAdmin outbox() {
    return admin().outbox("outbox");
  }

  void install() {
    Stream.of(outbox(), admin().inbox())
        .forEach(part -> part.installation().orElseThrow().action().run());
  }

  static OutboxRelay.Builder relay(String url) {
    return OutboxRelay.builder()
        .url(url, null, null)
        .kafka(Map.of("bootstrap.servers", broker().bootstrapServers()));
  }

  @Override
  public void close() {
    admin().close();
  }
}
