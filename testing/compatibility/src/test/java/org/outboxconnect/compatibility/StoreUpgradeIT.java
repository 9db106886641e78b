package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.cloud.firestore.Firestore;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.firestore.internal.FirestoreProvider;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.document.FirestoreEmulator;
import org.outboxconnect.stack.document.MongoServer;
import org.outboxconnect.stack.document.MotoServer;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.JavaCommand;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storeadmin.OutboxAdmin;
import org.outboxconnect.storeadmin.StoreAdmin;
import org.outboxconnect.testing.RequiredTool;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;

/**
 * A release leaves published, waiting and parked events, inbox entries and the lease of a killed
 * relay in each store other than PostgreSQL. The current code must continue from there.
 */
@Tag("ci")
@SuppressWarnings("try") // relays and consumers work in the background
class StoreUpgradeIT {

  private static final Release RELEASE = Release.THIRD;

  @AutoClose private static WorkFolder folder;
  private static KafkaBroker broker;
  private static Store released;

  private final Store current = Store.current();
  @AutoClose private final Topics topics = new Topics(broker.bootstrapServers());
  private String aggregateType;

  @BeforeAll
  static void start() throws Exception {
    RELEASE.assumeBuilt();
    released = Store.released(RELEASE);
    folder = WorkFolder.create();
    broker = KafkaBroker.builder().setting("group.initial.rebalance.delay.ms", "0").start(folder);
    broker.createTopic(Client.CONSUMER + ".dead-letters", 1);
  }

  /** Before its folder is deleted. */
  @AfterAll
  static void stop() {
    if (broker != null) {
      broker.close();
    }
  }

  @Test
  void should_continue_on_h2() throws Exception {
    upgrade(SqlProduct.H2);
  }

  @Test
  void should_continue_on_sqlite() throws Exception {
    upgrade(SqlProduct.SQLITE);
  }

  @Test
  @RequiredTool("mysqld")
  void should_continue_on_mysql() throws Exception {
    upgrade(SqlProduct.MYSQL);
  }

  @Test
  @RequiredTool("mariadbd")
  void should_continue_on_mariadb() throws Exception {
    upgrade(SqlProduct.MARIADB);
  }

  @Test
  @RequiredTool("mongod")
  void should_continue_on_mongodb() throws Exception {
    try (MongoServer server = MongoServer.start(1, "--wiredTigerCacheSizeGB", "0.25");
        MongoClient client = MongoClients.create(server.url(Store.NAME))) {
      upgrade("mongodb", server.url(Store.NAME), client);
    }
  }

  @Test
  @RequiredTool("moto_server")
  void should_continue_on_dynamodb() throws Exception {
    try (MotoServer server = MotoServer.start();
        DynamoDbClient client =
            DynamoDbClient.builder()
                .region(Region.of(MotoServer.REGION))
                .endpointOverride(MotoServer.endpoint(server.port()))
                .build()) {
      upgrade("dynamodb", MotoServer.url(Store.NAME, server.port()), client);
    }
  }

  @Test
  void should_continue_on_firestore() throws Exception {
    assumeTrue(FirestoreEmulator.jar().isPresent(), FirestoreEmulator.MISSING);
    try (FirestoreEmulator server = FirestoreEmulator.start();
        Firestore client =
            FirestoreProvider.connect(
                Store.NAME, "(default)", FirestoreEmulator.address(server.port()))) {
      upgrade("firestore", FirestoreEmulator.url(Store.NAME, server.port()), client);
    }
  }

  /** SQL databases also have migrations and dead letters. */
  private void upgrade(SqlProduct product) throws Exception {
    try (SqlDatabaseServer server = SqlDatabaseServer.start(product);
        StoreAdmin admin = StoreAdapter.admin(server.jdbcUrl(Store.NAME))) {
      server.createDatabase(Store.NAME);
      String url = server.jdbcUrl(Store.NAME);
      List<String> definitions = released.definitions(url);
      assertThat(definitions).anyMatch(each -> each.startsWith("CREATE TABLE outbox ("));
      assertThat(current.definitions(url))
          .as("Existing databases have run these. [Hint: restore them, and add a new version]")
          .containsAll(definitions);

      DataSource client = admin.inbox().dataSource().orElseThrow();
      Database database = new Database(client);
      database.execute("CREATE TABLE effects (id VARCHAR(36))");
      upgrade(product.name().toLowerCase(Locale.ROOT), url, client);

      assertThat(Client.current().redrive(client, broker.bootstrapServers())).isOne();
      assertThat(database.column("SELECT id FROM effects")).hasSize(2).doesNotHaveDuplicates();
    }
  }

  private void upgrade(String name, String url, Object client) throws Exception {
    aggregateType = name;
    broker.createTopic(name + ".events", 1);
    Event published = event("a");
    List<Event> parked = List.of(event("parked").oversized(), event("parked"));
    List<Event> waiting = List.of(event("a"), event("a"));
    List<Event> later = List.of(event("a"), event("parked"));
    List<Event> concurrent;
    released.install(url);
    released.write(client, List.of(published, event("poison").withPayload(Client.POISON)));
    released.write(client, parked);
    assertThat(released.receive(client, published.id())).isEqualTo("FIRST_TIME");

    try (StoreAdmin admin = StoreAdapter.admin(url)) {
      OutboxAdmin outbox = admin.outbox("outbox");
      runAndKillReleasedRelay(url, outbox);
      released.write(client, waiting);
      if (client instanceof DataSource database) {
        consumeWithRelease(new Database(database), published.topic());
      }

      concurrent = installBesideReleasedWriter(url, client);
      current.write(client, later);
      assertThat(outbox.status().waiting()).isEqualTo(6 + concurrent.size());
      deliver(url, outbox, parked);
      leaveHeldEventsToReleasedRelay(url, client, outbox);
    }

    List<Event> aggregate = List.of(published, waiting.get(0), waiting.get(1), later.get(0));
    topics.awaitDelivery(List.of(later.get(1)));
    topics.awaitDelivery(aggregate);
    assertInOrder(concurrent);
    assertThat(aggregate.stream().map(topics::offset).toList()).isSorted();
    assertThat(aggregate.stream().map(topics::bytes)).containsOnly(topics.bytes(published));
    assertThat(Stream.of(parked.get(0), parked.get(1), later.get(1)).map(topics::offset).toList())
        .isSorted();
    assertThat(current.receive(client, published.id())).isEqualTo("DUPLICATE");
    assertThat(current.receive(client, UUID.randomUUID())).isEqualTo("FIRST_TIME");
  }

  private List<Event> installBesideReleasedWriter(String url, Object client) throws Exception {
    CompletableFuture<Void> upgrade = CompletableFuture.runAsync(() -> current.install(url));
    List<Event> written = new ArrayList<>();
    do {
      List<Event> next = List.of(event("concurrent"));
      try {
        released.write(client, next);
        written.addAll(next);
      } catch (SQLException e) { // H2 refuses new connections while it alters a table
        assertThat(e.getMessage()).contains("exclusive mode");
      }
    } while (!upgrade.isDone());
    upgrade.get();
    return written;
  }

  /** On Firestore, the released relay cannot see held events, and must not take their bucket. */
  private void leaveHeldEventsToReleasedRelay(String url, Object client, OutboxAdmin outbox)
      throws Exception {
    List<Event> held = List.of(event("held").oversized(), event("held"), event("held"));
    current.write(client, held.subList(0, 1));
    try (OutboxRelay relay =
        currentRelay(url).setting("payload.max.bytes", "" + Event.PAYLOAD_LIMIT).start()) {
      await().atMost(UpgradeIT.TIMEOUT).untilAsserted(() -> assertStatus(outbox, "current", 1, 1));
      Event healthy = event("a");
      current.write(client, List.of(held.get(1), healthy));
      topics.awaitDelivery(List.of(healthy));
    }
    released.write(client, held.subList(2, 3));
    outbox.parked().release(List.of(held.get(0).id().toString()));

    try (ChildProcess relay = startReleasedRelay(url, 900_000)) {
      if (client instanceof Firestore firestore) {
        await()
            .atMost(UpgradeIT.TIMEOUT)
            .untilAsserted(
                () ->
                    assertThat(outbox.status().instances())
                        .containsExactly(new OutboxAdmin.Instance("released", 63)));
        assertThat(topics.undelivered(held)).isEqualTo(held);
        relay.kill();
        try (OutboxRelay successor = currentRelay(url).start()) {
          topics.awaitDelivery(held);
          await("the fence to be removed")
              .atMost(UpgradeIT.TIMEOUT)
              .until(
                  () ->
                      !firestore
                          .document("outbox_state/state")
                          .get()
                          .get()
                          .getString("text")
                          .contains("held-events"));
        }
      }
      assertInOrder(held);
    }
  }

  private void assertInOrder(List<Event> events) {
    topics.awaitDelivery(events);
    assertThat(events.stream().map(topics::offset).toList()).isSorted();
  }

  private void runAndKillReleasedRelay(String url, OutboxAdmin outbox) throws IOException {
    try (ChildProcess relay = startReleasedRelay(url, Event.PAYLOAD_LIMIT)) {
      await()
          .atMost(UpgradeIT.TIMEOUT)
          .failFast(() -> assertThat(relay.isAlive()).as(relay.logTail(20)).isTrue())
          .untilAsserted(() -> assertStatus(outbox, "released", 2, 1));
      relay.kill(); // so that its lease stays
    }
  }

  private ChildProcess startReleasedRelay(String url, int payloadLimit) throws IOException {
    Map<String, String> environment = new HashMap<>(MotoServer.ENVIRONMENT);
    environment.putAll(FirestoreEmulator.ENVIRONMENT);
    List<String> command =
        JavaCommand.of(releasedClassPath(), StoreAdapter.class.getName())
            .arguments(url, broker.bootstrapServers(), "" + payloadLimit);
    return ChildProcess.start(
        "relay", command, environment, folder.path(), folder.log(aggregateType));
  }

  private static OutboxRelay.Builder currentRelay(String url) {
    return StoreAdapter.relay(url, broker.bootstrapServers())
        .instanceName("current")
        .setting("session.timeout.ms", "5000");
  }

  /** The release's jars, the libraries and this module's classes. */
  private static String releasedClassPath() throws IOException {
    List<String> entries = new ArrayList<>();
    RELEASE.jars().values().forEach(jar -> entries.add(jar.toAbsolutePath().toString()));
    Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(entry -> !Path.of(entry).getFileName().toString().startsWith("outbox-"))
        .forEach(entries::add);
    return String.join(File.pathSeparator, entries);
  }

  private static void consumeWithRelease(Database database, String topic) throws Exception {
    try (AutoCloseable consumer =
        Client.released(RELEASE).consume(database.dataSource(), broker.bootstrapServers(), topic)) {
      await("one effect and one dead letter")
          .atMost(UpgradeIT.TIMEOUT)
          .until(
              () ->
                  database.column("SELECT 1 FROM effects").size() == 1
                      && database.column("SELECT 1 FROM inbox_parked").size() == 1);
    }
  }

  private void deliver(String url, OutboxAdmin outbox, List<Event> parked) {
    try (OutboxRelay relay = currentRelay(url).start()) {
      await().atMost(UpgradeIT.TIMEOUT).untilAsserted(() -> assertStatus(outbox, "current", 3, 1));
      assertThat(topics.undelivered(parked)).isEqualTo(parked);

      outbox.parked().release(List.of(parked.get(0).id().toString()));

      await().atMost(UpgradeIT.TIMEOUT).untilAsserted(() -> assertStatus(outbox, "current", 0, 0));
    }
  }

  private static void assertStatus(OutboxAdmin outbox, String owner, int waiting, int parked) {
    OutboxAdmin.Status status = outbox.status();
    assertThat(status.instances()).containsExactly(new OutboxAdmin.Instance(owner, 64));
    assertThat(status.waiting()).as("waiting in %s", status).isEqualTo(waiting);
    assertThat(status.parked()).as("parked in %s", status).isEqualTo(parked);
  }

  private Event event(String aggregateId) {
    return new Event(
        UUID.randomUUID(), "outbox", "RETAINED", aggregateType, aggregateId, Event.PAYLOAD);
  }
}
