package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.compatibility.Backoff.await;

import java.nio.file.Files;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A one-table setup keeps its offsets, the events in its slot, and the rows that stayed. */
@Tag("extended")
class OneTableUpgradeIT {

  private final List<Event> events = new ArrayList<>();

  @AfterEach
  void clear() throws Exception {
    Servers.clear();
  }

  static List<Release> earlierReleases() {
    return Release.earlier().stream().filter(each -> each.isAtLeast(Release.V0_9_0)).toList();
  }

  @Test
  void should_deliver_in_order_what_the_latest_release_has_left() throws Exception {
    should_deliver_in_order_what_a_release_has_left(Release.LATEST);
  }

  @ParameterizedTest(name = "from {0}")
  @MethodSource("earlierReleases")
  void should_deliver_in_order_what_a_release_has_left(Release release) throws Exception {
    String connector = "one-table-upgrade-" + release; // Offsets outlive a connector.
    release.assumeBuilt();
    Database admin = setUp(release);
    Worker released = Worker.released(release);
    Database service = Database.login(Servers.postgres(), Worker.DATABASE, "my_service");
    try (Topics topics = new Topics(Servers.kafka());
        Writers writers = new Writers(Client.released(release), service)) {
      released
          .rest()
          .create(
              Worker.read(release.path("connector-configs/outbox-one-table.json"))
                  .named(connector));
      write(writers);
      topics.awaitDelivery(events);
      await("an offset")
          .atMost(UpgradeIT.TIMEOUT)
          .until(() -> !released.rest().offsets(connector).findParents("partition").isEmpty());
      StoredConnectors stored = StoredConnectors.read(released, connector);
      released.deleteConnectors();
      Servers.awaitIdleSlots();
      write(writers);
      admin.execute("ALTER PUBLICATION outbox DROP TABLE outbox");
      Event stayed = write(writers);
      assertThat(admin.column("SELECT id FROM outbox")).containsExactly(stayed.id().toString());

      stored.writeTo(Worker.current());
      admin.execute(Files.readString(Current.path("schema/one-table/repair.sql")));
      write(writers);

      topics.awaitDelivery(events);
      topics.assertInOrder(events);
      assertThat(events.stream().map(topics::bytes).distinct()).hasSize(1);
      assertThat(admin.column("SELECT id FROM outbox")).isEmpty();
    }
  }

  private static Database setUp(Release release) throws Exception {
    Servers.postgres().createDatabase(Worker.DATABASE);
    Database admin = new Database(Servers.postgres().dataSource(Worker.DATABASE));
    admin.execute(
        Installation.login("my_service", ""),
        Installation.login("relay", "REPLICATION"),
        Files.readString(release.path("schema/one-table/outbox.sql")),
        Files.readString(release.path("schema/one-table/repair.sql")));
    return admin;
  }

  private Event write(Writers writers) throws SQLException {
    events.add(
        writers.write(
            new Event(
                UUID.randomUUID(),
                "public.outbox",
                Client.ONE_TABLE,
                "order",
                "1",
                Event.PAYLOAD)));
    return events.getLast();
  }
}
