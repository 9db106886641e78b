package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.compatibility.Backoff.await;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.outboxconnect.stack.document.FirestoreEmulator;
import org.outboxconnect.stack.document.MotoServer;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.JavaCommand;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.RelayStatus;
import org.outboxconnect.storeadmin.internal.StoreAdmin;

/**
 * A release leaves published, waiting, parked and held events, inbox entries and the lease of a
 * killed relay in an empty store. The current code must continue from there.
 */
@SuppressWarnings("try") // relays and consumers work in the background
final class StoreUpgrade {

  private static final String RECORDS = "order" + Topics.EXPLICIT;
  private static final Map<String, String> LIMIT =
      Map.of("payload.max.bytes", "" + Event.PAYLOAD_LIMIT);

  private final Release release;
  private final Store released;
  private final Store current = Store.current();
  private final Store.Location store;
  private final Topics topics;

  private final Event published = event("a");
  private final List<Event> parked = List.of(event("parked").oversized(), event("parked"));
  private final List<Event> waiting = List.of(event("a"), event("a"));
  private List<String> releasedRecords = List.of();
  private List<UUID> waitingRecords = List.of();

  StoreUpgrade(Release release, Store released, Store.Location store, Topics topics) {
    this.release = release;
    this.released = released;
    this.store = store;
    this.topics = topics;
  }

  void run() throws Exception {
    Servers.broker().createTopic(published.topic(), 1);
    Servers.broker().createTopic(RECORDS, 3);
    released.install(store.url());
    try (StoreAdmin admin = StoreAdapter.admin(store.url())) {
      OutboxAdmin outbox = admin.outbox("outbox");
      runRelease(outbox);
      continueWithCurrentCode(outbox);
      if (release == Release.LATEST) {
        leaveHeldEventsToReleasedRelay(outbox);
      }
    }
    assertThat(current.receive(store, published.id())).isEqualTo("DUPLICATE");
    assertThat(current.receive(store, UUID.randomUUID())).isEqualTo("FIRST_TIME");
  }

  private void runRelease(OutboxAdmin outbox) throws Exception {
    released.write(store, List.of(published, event("poison").withPayload(Client.POISON)));
    released.write(store, parked);
    assertThat(released.receive(store, published.id())).isEqualTo("FIRST_TIME");
    List<UUID> records = produceWithRelease();

    try (ChildProcess relay = startReleasedRelay(LIMIT)) {
      await()
          .atMost(UpgradeIT.TIMEOUT)
          .failFast(() -> assertThat(relay.isAlive()).as(relay.logTail(20)).isTrue())
          .untilAsserted(() -> assertStatus(outbox, "released", 2, 1));
      if (release.isAtLeast(Release.V0_4_0)) {
        await("a held event").atMost(UpgradeIT.TIMEOUT).until(() -> HeldEvents.count(store) > 0);
      }
      relay.kill(); // so that its lease stays
    }

    releasedRecords = topics.awaitBytes(records);
    waitingRecords = produceWithRelease();
    released.write(store, waiting);
    if (store.client() instanceof DataSource database) {
      consumeWithRelease(new Database(database));
    }
  }

  private List<UUID> produceWithRelease() throws Exception {
    return release.isAtLeast(Release.V0_4_0) ? released.produce(store, RECORDS) : List.of();
  }

  private void consumeWithRelease(Database database) throws Exception {
    Servers.broker()
        .createTopic(Client.CONSUMER + ".dead-letters", 1, Map.of("retention.ms", "-1"));
    try (AutoCloseable consumer =
        Client.released(release)
            .consume(database.dataSource(), Servers.kafka(), published.topic())) {
      await("one effect and one dead letter")
          .atMost(UpgradeIT.TIMEOUT)
          .until(() ->
              database.column("SELECT 1 FROM effects").size() == 1
                  && database.column("SELECT 1 FROM inbox_parked").size() == 1);
    }
  }

  private void continueWithCurrentCode(OutboxAdmin outbox) throws Exception {
    List<Event> concurrent = installBesideReleasedWriter();
    List<Event> later = List.of(event("a"), event("parked"));
    current.write(store, later);
    assertThat(outbox.status().waiting()).isEqualTo(6 + concurrent.size() + waitingRecords.size());

    try (AutoCloseable relay = startCurrentRelay(Map.of())) {
      awaitStatus(outbox, "current", 3, 1);
      assertThat(topics.undelivered(parked)).isEqualTo(parked);
      outbox.parked().release(List.of(parked.get(0).id().toString()));
      awaitStatus(outbox, "current", 0, 0);
    }

    List<Event> aggregate = List.of(published, waiting.get(0), waiting.get(1), later.get(0));
    assertInOrder(aggregate);
    assertInOrder(concurrent);
    assertInOrder(List.of(parked.get(0), parked.get(1), later.get(1)));
    assertThat(aggregate.stream().map(topics::bytes)).containsOnly(topics.bytes(published));
    assertThat(topics.awaitBytes(waitingRecords)).isEqualTo(releasedRecords);
  }

  private List<Event> installBesideReleasedWriter() throws Exception {
    CompletableFuture<Void> upgrade =
        CompletableFuture.runAsync(() -> current.install(store.url()));
    List<Event> written = new ArrayList<>();
    do {
      List<Event> next = List.of(event("concurrent"));
      try {
        released.write(store, next);
        written.addAll(next);
      } catch (SQLException e) { // H2 refuses new connections while it alters a table
        assertThat(e.getMessage()).contains("exclusive mode");
      }
    } while (!upgrade.isDone());
    upgrade.get();
    return written;
  }

  private void leaveHeldEventsToReleasedRelay(OutboxAdmin outbox) throws Exception {
    List<Event> held = List.of(event("held").oversized(), event("held"), event("held"));
    current.write(store, held.subList(0, 1));
    try (AutoCloseable relay = startCurrentRelay(LIMIT)) {
      awaitStatus(outbox, "current", 1, 1);
      Event healthy = event("a");
      current.write(store, List.of(held.get(1), healthy));
      topics.awaitDelivery(List.of(healthy));
    }
    released.write(store, held.subList(2, 3));
    outbox.parked().release(List.of(held.get(0).id().toString()));

    try (AutoCloseable relay =
        released.relay(store.url(), Servers.kafka(), "released", settings(Map.of()))) {
      assertInOrder(held);
      assertThat(topics.awaitBytes(current.produce(store, RECORDS))).isEqualTo(releasedRecords);
      takeOverFrom(relay);
    }
  }

  /** For PostgreSQL, where {@link UpgradeIT} covers all but the embedded relays. */
  void runTakeover() throws Exception {
    Servers.broker().createTopic(published.topic(), 1);
    Servers.broker().createTopic(RECORDS, 3);
    try (AutoCloseable relay =
        released.relay(store.url(), Servers.kafka(), "released", settings(Map.of()))) {
      releasedRecords = topics.awaitBytes(released.produce(store, RECORDS));
      current.install(store.url());
      takeOverFrom(relay);
    }
  }

  /** Side by side, the two must not leave buckets to each other, or reorder a key's records. */
  private void takeOverFrom(AutoCloseable releasedRelay) throws Exception {
    if (!(store.client() instanceof DataSource)) {
      return; // both releases divide the buckets alike
    }
    List<Event> events = IntStream.range(0, 12).mapToObj(n -> event("key" + n % 6)).toList();
    List<UUID> records = new ArrayList<>();
    try (AutoCloseable relay = startCurrentRelay(Map.of())) {
      current.write(store, events.subList(0, 6));
      records.addAll(produceInTurns());
      topics.awaitDelivery(events.subList(0, 6));
      topics.awaitBytes(records);
      released.write(store, events.subList(6, 9));
      records.addAll(produceInTurns());
      releasedRelay.close();
      records.addAll(produceInTurns());
      current.write(store, events.subList(9, 12));
      assertInOrder(events);
      assertThat(topics.awaitBytes(records))
          .isEqualTo(
              Collections.nCopies(6, releasedRecords).stream().flatMap(List::stream).toList());
      assertThat(topics.offsetsByKey(records))
          .allSatisfy((key, offsets) -> assertThat(offsets).as(key).isSorted());
    }
  }

  /** Both versions store records of the same keys. */
  private List<UUID> produceInTurns() throws Exception {
    List<UUID> ids = new ArrayList<>(released.produce(store, RECORDS));
    ids.addAll(current.produce(store, RECORDS));
    return ids;
  }

  private AutoCloseable startCurrentRelay(Map<String, String> more) {
    Map<String, String> settings = settings(more);
    settings.put("session.timeout.ms", "5000");
    return current.relay(store.url(), Servers.kafka(), "current", settings);
  }

  private ChildProcess startReleasedRelay(Map<String, String> more) throws IOException {
    Map<String, String> environment = new HashMap<>(MotoServer.ENVIRONMENT);
    environment.putAll(FirestoreEmulator.ENVIRONMENT);
    List<String> command =
        new ArrayList<>(
            JavaCommand.of(releasedClassPath(), StoreAdapter.class.getName())
                .arguments(store.url(), Servers.kafka()));
    settings(more).forEach((key, value) -> command.add(key + "=" + value));
    return ChildProcess.start(
        "relay", command, environment, Servers.FOLDER.path(), Servers.FOLDER.log("relay"));
  }

  private Map<String, String> settings(Map<String, String> more) {
    Map<String, String> settings = new HashMap<>(more);
    settings.put("session.timeout.ms", "3000");
    if (release.isAtLeast(Release.V0_4_0)) {
      settings.put("explicit.topics", RECORDS);
    }
    return settings;
  }

  /** The release's jars, the libraries and this module's classes. */
  private String releasedClassPath() throws IOException {
    List<String> entries = new ArrayList<>();
    release.jars().values().forEach(jar -> entries.add(jar.toAbsolutePath().toString()));
    Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(entry -> !Path.of(entry).getFileName().toString().startsWith("outbox-"))
        .forEach(entries::add);
    return String.join(File.pathSeparator, entries);
  }

  private void assertInOrder(List<Event> events) {
    topics.awaitDelivery(events);
    assertThat(events.stream().map(topics::offset).toList()).isSorted();
  }

  private static void awaitStatus(OutboxAdmin outbox, String owner, int waiting, int parked) {
    await()
        .atMost(UpgradeIT.TIMEOUT)
        .untilAsserted(() -> assertStatus(outbox, owner, waiting, parked));
  }

  private static void assertStatus(OutboxAdmin outbox, String owner, int waiting, int parked) {
    RelayStatus status = outbox.status();
    assertThat(status.instances()).containsExactly(new RelayStatus.Instance(owner, 64));
    assertThat(status.waiting()).as("waiting in %s", status).isEqualTo(waiting);
    assertThat(status.parked().count()).as("parked in %s", status).isEqualTo(parked);
  }

  private static Event event(String aggregateId) {
    return new Event(UUID.randomUUID(), "outbox", "RETAINED", "order", aggregateId, Event.PAYLOAD);
  }
}
