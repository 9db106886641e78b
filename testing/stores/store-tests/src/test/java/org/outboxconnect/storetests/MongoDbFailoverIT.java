package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.mongodb.MongoOutbox;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.document.MongoServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.RequiredTool;

/** A replica set of three members. */
@Tag("extended")
@SuppressWarnings("try")
@RequiredTool("mongod")
class MongoDbFailoverIT {

  @AutoClose
  private final MongoServer server =
      MongoServer.start(
          3, "--oplogSize", "1", "--syncdelay", "2", "--wiredTigerCacheSizeGB", "0.25");

  @AutoClose
  private final MongoClient client = MongoClients.create(server.url("shop") + "&w=majority");

  @AutoClose private final Received received = new Received();
  private final MongoOutbox outbox = MongoOutbox.of(client, "shop");
  private final List<OutboxEvent> committed = new CopyOnWriteArrayList<>();

  @Test
  void should_lose_and_reorder_nothing_when_primaries_die_and_the_oplog_rolls_over()
      throws Exception {
    assertNothingLost(1);
  }

  @Test
  @Tag("soak")
  void should_lose_and_reorder_nothing_after_many_elections() throws Exception {
    assertNothingLost(3);
  }

  /** One more primary dies while no relay runs. */
  private void assertNothingLost(int killsBesideRelays) throws Exception {
    outbox.install();
    CountDownLatch done = new CountDownLatch(1);
    FutureTask<Void> writer = new FutureTask<>(() -> write(done));
    Thread thread = new Thread(writer);
    thread.setDaemon(true);
    thread.start();
    try (OutboxRelay first = relay();
        OutboxRelay second = relay()) {
      for (int kill = 0; kill < killsBesideRelays; kill++) {
        received.await(committed.size() + 100);
        killPrimary();
      }
      received.await(committed.size() + 100);
    }

    BsonTimestamp stopped = oplogEntry(-1);
    killPrimary();
    Wait.require(
        "the oplog to roll over",
        Duration.ofMinutes(5),
        () -> {
          client
              .getDatabase("shop")
              .getCollection("filler")
              .insertOne(new Document("text", "x".repeat(200_000)));
          return oplogEntry(1).compareTo(stopped) > 0;
        });
    done.countDown();
    writer.get();

    try (OutboxRelay relay = relay()) {
      assertThat(received.await(committed.size())).isEqualTo(Received.idsOf(committed));
    }
    System.out.println("Events: " + committed.size());
  }

  private OutboxRelay relay() {
    return TestStore.relay(server.url("shop")).start();
  }

  /** Up to 20 transactions a second, which leaves the CPU to the elections. */
  private Void write(CountDownLatch done) throws InterruptedException {
    Random random = new Random(1);
    while (!done.await(50, TimeUnit.MILLISECONDS)) {
      List<OutboxEvent> events =
          Stream.generate(() -> received.event("a-" + random.nextInt(20))).limit(2).toList();
      MongoTestStore.write(client, outbox, events);
      committed.addAll(events);
    }
    return null;
  }

  private int primary() {
    return Integer.parseInt(
        client
            .getDatabase("admin")
            .runCommand(new Document("hello", 1))
            .getString("me")
            .replaceFirst(".*:", ""));
  }

  private void killPrimary() {
    int port = primary();
    server.kill(port);
    Wait.require("another primary", TestStore.PATIENCE, () -> primary() != port);
    server.restart(port);
    Wait.require(
        "the member to rejoin",
        TestStore.PATIENCE,
        () ->
            client
                .getDatabase("admin")
                .runCommand(new Document("replSetGetStatus", 1))
                .getList("members", Document.class)
                .stream()
                .allMatch(
                    member -> member.getInteger("state") <= 2 && member.getInteger("state") > 0));
  }

  private BsonTimestamp oplogEntry(int direction) {
    return client
        .getDatabase("local")
        .getCollection("oplog.rs")
        .find()
        .sort(new Document("$natural", direction))
        .first()
        .get("ts", BsonTimestamp.class);
  }
}
