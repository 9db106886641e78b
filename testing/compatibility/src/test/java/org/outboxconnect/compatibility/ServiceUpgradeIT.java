package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A service of the latest release keeps running while its database is upgraded. */
@Tag("extended")
class ServiceUpgradeIT {

  private static final Release RELEASE = Release.LATEST;

  /** The only setting. By default, the cleanup runs once an hour. */
  private static final Map<String, Object> SETTINGS = Map.of("outbox.housekeeping.interval", "2s");

  private Database admin;

  @AfterEach
  void clear() throws Exception {
    Servers.clear();
  }

  @Test
  @SuppressWarnings("try") // the service works in the background
  void should_keep_writing_consuming_and_housekeeping() throws Exception {
    RELEASE.assumeBuilt();
    Servers.postgres().createDatabase(Worker.DATABASE);
    admin = new Database(Servers.postgres().dataSource(Worker.DATABASE));
    install(RELEASE.outboxctlJar(), "--relay cdc --inbox --schema public");
    admin.execute(
        "CREATE TABLE effects (id text)",
        Installation.login("relay", "REPLICATION IN ROLE outbox_relay"));
    Worker worker = Worker.released(RELEASE);
    worker
        .rest()
        .create(Worker.read(RELEASE.path("connector-configs/outbox-cdc.json")).named("service"));
    worker.rest().awaitRunning("service");
    Starter service = Starter.released(RELEASE);
    List<String> written = new ArrayList<>();

    try (AutoCloseable application = service.start(admin.dataSource(), Servers.kafka(), SETTINGS)) {
      FutureTask<Void> upgrade =
          new FutureTask<>(() -> {
            install(Current.outboxctlJar(), "--inbox --no-test-event");
            return null;
          });
      Thread.ofVirtual().start(upgrade);
      await()
          .atMost(UpgradeIT.TIMEOUT)
          .pollInSameThread()
          .until(() -> written.add(service.publish().toString()) && upgrade.isDone());
      upgrade.get();
      written.add(service.publish().toString());

      awaitCleanup();
      await()
          .atMost(UpgradeIT.TIMEOUT)
          .untilAsserted(() ->
              assertThat(admin.column("SELECT id FROM effects"))
                  .containsOnlyOnceElementsOf(written));
      assertThat(service.health()).contains("up=true", "relay=cdc").doesNotContain("unreadable");
    }
  }

  private static void install(Path outboxctl, String options) throws Exception {
    Outboxctl.Result result =
        new Outboxctl(outboxctl, Servers.environment(Worker.DATABASE))
            .run("install --yes " + options);
    assertThat(result.exitCode()).as("install: %s", result).isZero();
  }

  private void awaitCleanup() throws SQLException {
    admin.execute(
        """
        INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, created_at, published_at)
        VALUES (gen_random_uuid(), 'expired', '1', 'Made', '{}', now() - interval '9 days', now() - interval '8 days')
        """);
    await("the cleanup")
        .atMost(UpgradeIT.TIMEOUT)
        .until(
            () -> admin.column("SELECT id FROM outbox WHERE aggregate_type = 'expired'").isEmpty());
  }
}
