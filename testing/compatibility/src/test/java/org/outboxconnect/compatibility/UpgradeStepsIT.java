package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.compatibility.Backoff.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.stack.connect.ConnectorFile;

/**
 * Takes only the steps that the changelog and the manual give for an upgrade from the latest
 * release, in their order, while a service writes.
 */
@Tag("extended")
class UpgradeStepsIT {

  private static final Release RELEASE = Release.LATEST;
  private static final String GUARD_LIMIT = "transforms.guard.payload.max.bytes";

  /** When PostgreSQL invalidates the slot, while events wait in it. */
  enum SlotLoss {
    NEVER,
    BEFORE_THE_UPGRADE,
    WHILE_THE_PLUGIN_IS_REPLACED
  }

  /** Offsets outlive a connector, so each test has its own name. */
  private final String connector = "steps-" + UUID.randomUUID();

  private Database admin;
  private Worker released;
  private Topics topics;
  private Writers writers;

  @BeforeEach
  void createDatabase() throws Exception {
    RELEASE.assumeBuilt();
    Servers.postgres().createDatabase(Worker.DATABASE);
    admin = new Database(Servers.postgres().dataSource(Worker.DATABASE));
    admin.execute(Installation.login("my_service", ""), Installation.login("relay", "REPLICATION"));
    released = Worker.released(RELEASE);
    topics = new Topics(Servers.kafka());
    writers =
        new Writers(
            Client.released(RELEASE),
            Database.login(Servers.postgres(), Worker.DATABASE, "my_service"));
  }

  @AfterEach
  void clear() throws Exception {
    if (writers != null) {
      writers.close();
      topics.close();
    }
    Servers.clear();
  }

  @ParameterizedTest
  @EnumSource
  void should_upgrade_a_full_installation_with_parked_events(SlotLoss loss) throws Exception {
    run(
        RELEASE.outboxctlJar(),
        Servers.environment(Worker.DATABASE),
        "install --yes --relay cdc --schema public --writer my_service");
    admin.execute("GRANT outbox_relay_shop TO relay");
    startRelease(
        preset("outbox-cdc.json").with(GUARD_LIMIT, String.valueOf(Event.PAYLOAD_LIMIT)),
        "TRANSIENT",
        "RETAINED");
    List<Event> parked =
        List.of(
            writers.write(event("TRANSIENT", "parked").oversized()),
            writers.write(event("TRANSIENT", "parked")));
    await("a parked and a held event")
        .atMost(UpgradeIT.TIMEOUT)
        .until(() -> admin.column("SELECT 1 FROM outbox_held").size() == parked.size());
    if (loss == SlotLoss.BEFORE_THE_UPGRADE) {
      released.rest().stop(connector);
      loseSlot();
      released.rest().resume(connector);
      awaitFlow();
    }

    StoredConnectors stored = stopReleasedWorker();
    if (loss == SlotLoss.WHILE_THE_PLUGIN_IS_REPLACED) {
      loseSlot();
    }
    startCurrentWorker(stored);
    writers.atFullRate(() -> outboxctl("install --yes --connector " + connector));
    writers.deployCurrentClient();
    awaitFlow();

    assertThat(topics.undelivered(parked)).isEqualTo(parked);
    outboxctl("install --yes --connector %s --set %s=".formatted(connector, GUARD_LIMIT));
    outboxctl("parked retry --all --yes");
    topics.awaitDelivery(parked);
    topics.assertInOrder(parked);
    assertAllDeliveredInOrder();
  }

  /** The release sends these events from its slot and from its copies of held events. */
  @Test
  void should_keep_the_events_without_rows_in_their_order() throws Exception {
    run(
        RELEASE.outboxctlJar(),
        Servers.environment(Worker.DATABASE),
        "install --yes --relay cdc --schema public --writer my_service");
    admin.execute(
        "GRANT outbox_relay_shop TO relay", "GRANT SELECT, DELETE ON outbox TO my_service");
    startRelease(preset("outbox-cdc.json").with(GUARD_LIMIT, String.valueOf(Event.PAYLOAD_LIMIT)));
    writers.startLoad(() -> List.of(event(Writers.DELETED, "mixed"), event("TRANSIENT", "mixed")));
    List<Event> parked =
        List.of(
            writers.write(event(Writers.DELETED, "parked").oversized()),
            writers.write(event("TRANSIENT", "parked")),
            writers.write(event(Writers.DELETED, "parked")));
    Event discarded = writers.write(event(Writers.DELETED, "discarded").oversized());
    await("the held events")
        .atMost(UpgradeIT.TIMEOUT)
        .until(() -> admin.column("SELECT 1 FROM outbox_held").size() == parked.size() + 1);
    admin.execute("SELECT outbox_discard('{%s}')".formatted(discarded.id()));
    awaitFlow();
    StoredConnectors stored = stopReleasedWorker();
    writers.writeOvertaken(event(Writers.DELETED, "overtaken"), event("TRANSIENT", "overtaken"));
    assertThat(
            admin.column(
                "SELECT 1 FROM outbox WHERE aggregate_id = 'overtaken' AND first_position IS NULL"))
        .as("the overtaken row has not moved, and the other one is gone")
        .hasSize(1);

    writers.atFullRate(
        () -> run(Current.outboxctlJar(), Servers.environment(Worker.DATABASE), "install --yes"));
    startCurrentWorker(stored);

    awaitFlow();
    assertThat(topics.undelivered(parked)).isEqualTo(parked);
    outboxctl("install --yes --connector %s --set %s=".formatted(connector, GUARD_LIMIT));
    outboxctl("parked retry --all --yes");
    topics.awaitDelivery(parked);
    topics.assertInOrder(parked);
    assertAllDeliveredInOrder();
    assertThat(topics.undelivered(List.of(discarded))).hasSize(1);
  }

  @Test
  void should_upgrade_a_one_table_setup() throws Exception {
    admin.execute(
        Files.readString(RELEASE.path("schema/one-table/outbox.sql")),
        Files.readString(RELEASE.path("schema/one-table/repair.sql")));
    startRelease(preset("outbox-one-table.json"), Client.ONE_TABLE);

    writers.atFullRate(() -> startCurrentWorker(stopReleasedWorker()));
    awaitFlow();
    writers.deployCurrentClient();

    assertAllDeliveredInOrder();
  }

  private ConnectorFile preset(String file) {
    return Worker.read(RELEASE.path("connector-configs/" + file)).named(connector);
  }

  private void startRelease(ConnectorFile file, String... modes) throws Exception {
    released.rest().create(file);
    released.rest().awaitRunning(connector);
    for (String mode : modes) {
      writers.startLoad(() -> IntStream.range(0, 4).mapToObj(n -> event(mode, mode + n)).toList());
    }
    awaitFlow();
  }

  private static Event event(String mode, String aggregateId) {
    return Outbox.DEFAULT.event(mode, aggregateId);
  }

  /** Returns when events wait for the next worker. */
  private StoredConnectors stopReleasedWorker() throws Exception {
    StoredConnectors stored = StoredConnectors.read(released, connector);
    released.deleteConnectors();
    awaitWaitingEvents();
    return stored;
  }

  private void startCurrentWorker(StoredConnectors stored) throws Exception {
    stored.writeTo(Worker.current());
    await("the connector")
        .atMost(UpgradeIT.TIMEOUT)
        .ignoreExceptions() // The status is not found at first.
        .until(() -> Worker.current().rest().status(connector) != null);
  }

  private void awaitWaitingEvents() throws Exception {
    Servers.awaitIdleSlots();
    writers.awaitProgress();
    assertThat(topics.undelivered(writers.committed())).isNotEmpty();
  }

  private void loseSlot() throws Exception {
    awaitWaitingEvents();
    try {
      admin.execute("ALTER SYSTEM SET max_slot_wal_keep_size = 0", "SELECT pg_reload_conf()");
      await("the invalidation").atMost(UpgradeIT.TIMEOUT).until(this::isLostAfterCheckpoint);
    } finally {
      admin.execute("ALTER SYSTEM RESET max_slot_wal_keep_size", "SELECT pg_reload_conf()");
    }
    writers.awaitProgress();
  }

  private boolean isLostAfterCheckpoint() throws SQLException {
    admin.execute("SELECT pg_switch_wal()", "CHECKPOINT");
    return admin.column("SELECT wal_status FROM pg_replication_slots").equals(List.of("lost"));
  }

  private void awaitFlow() throws Exception {
    writers.awaitProgress();
    topics.awaitDelivery(writers.committed());
  }

  private void assertAllDeliveredInOrder() throws Exception {
    awaitFlow();
    writers.stopLoad();
    topics.awaitDelivery(writers.committed());
    topics.assertInOrder(writers.committed());
    await()
        .atMost(UpgradeIT.TIMEOUT)
        .untilAsserted(() -> assertThat(outboxctl("status")).contains("Nothing needs attention."));
  }

  /** Runs the current outboxctl with the worker's address. */
  private static String outboxctl(String arguments) throws Exception {
    return run(Current.outboxctlJar(), Worker.current().environment(), arguments);
  }

  private static String run(Path jar, Map<String, String> environment, String arguments)
      throws Exception {
    Outboxctl.Result result = new Outboxctl(jar, environment).run(arguments);
    assertThat(result.exitCode()).as("%s: %s", arguments, result).isZero();
    return result.out();
  }
}
