package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.mongodb.MongoOutbox;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.document.MongoServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import org.outboxconnect.storeadmin.internal.StoreAdminException;
import org.outboxconnect.storeadmin.internal.StoreUrl;
import org.outboxconnect.testing.RequiredTool;

@Tag("extended")
@RequiredTool("mongod")
class MongoDbArbiterIT {
  private static final Duration ALERT_TIME = Duration.ofSeconds(80);

  @Test
  void should_name_the_missing_majority_and_continue_when_it_returns() throws Exception {
    try (MongoServer server = MongoServer.startWithArbiter("--wiredTigerCacheSizeGB", "0.25");
        MongoClient client = MongoClients.create(server.url("shop") + "&w=majority");
        StoreAdmin admin =
            StoreAdmin.of(new StoreUrl(server.url("shop"), null, null), Duration.ofSeconds(10));
        Received received = new Received()) {
      MongoOutbox outbox = MongoOutbox.of(client, "shop");
      outbox.install();
      Document hello = client.getDatabase("admin").runCommand(new Document("hello", 1));
      int secondary =
          hello.getList("hosts", String.class).stream()
              .filter(host -> !host.equals(hello.get("me")))
              .mapToInt(host -> Integer.parseInt(host.replaceFirst(".*:", "")))
              .findFirst()
              .orElseThrow();
      try (OutboxRelay relay = TestStore.relay(server.url("shop")).start()) {
        server.kill(secondary);
        client
            .getDatabase("shop")
            .getCollection("orders")
            .withWriteConcern(WriteConcern.W1)
            .insertOne(new Document());

        Wait.require(
            "the alerts",
            ALERT_TIME,
            () ->
                problemOf(admin).contains("majority")
                    && String.valueOf(relay.health().problem()).contains("majority"));

        assertThatExceptionOfType(StoreAdminException.class)
            .isThrownBy(() -> admin.outbox("outbox").status())
            .matches(failure -> failure.kind() == StoreAdminException.Kind.NOT_REPLICATING);
        AnyStoreOutboxctlIT.run(3, "status", server.url("shop"));
        assertThat(criticalCheck(server.url("shop"))).contains("majority");

        server.restart(secondary);
        MongoTestStore.write(client, outbox, List.of(received.event("a")));
        assertThat(received.await(1)).containsOnlyKeys("a");
      }
    }
  }

  private static String criticalCheck(String url) throws Exception {
    String path =
        "%s/replication-slot-monitor/target/replication-slot-monitor.jar:%s"
            .formatted(System.getProperty("outbox.root"), System.getProperty("java.class.path"));
    return Tools.java(
        2,
        Map.of(),
        "-cp",
        path,
        "org.outboxconnect.monitor.internal.command.Main check --url " + url);
  }

  private static String problemOf(StoreAdmin admin) {
    try {
      return admin.outbox("outbox").status().errors().last();
    } catch (StoreAdminException e) {
      return e.getMessage();
    }
  }
}
