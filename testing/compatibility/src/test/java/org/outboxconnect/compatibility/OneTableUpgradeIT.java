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

/** A one-table setup keeps its offsets, the events in its slot, and the rows that stayed. */
@Tag("extended")
class OneTableUpgradeIT {

  private static final Release RELEASE = Release.V0_9_0;
  private static final String CONNECTOR = "one-table-upgrade";

  private final List<Event> events = new ArrayList<>();

  @AfterEach
  void clear() throws Exception {
    Servers.clear();
  }

  @Test
  void should_deliver_in_order_what_the_release_has_left() throws Exception {
    RELEASE.assumeBuilt();
    Database admin = setUp();
    Worker released = Worker.released(RELEASE);
    Database service = Database.login(Servers.postgres(), Worker.DATABASE, "my_service");
    try (Topics topics = new Topics(Servers.kafka());
        Writers writers = new Writers(Client.released(RELEASE), service)) {
      released
          .rest()
          .create(
              Worker.read(RELEASE.path("connector-configs/outbox-one-table.json"))
                  .named(CONNECTOR));
      write(writers);
      topics.awaitDelivery(events);
      await("an offset")
          .atMost(UpgradeIT.TIMEOUT)
          .until(() -> !released.rest().offsets(CONNECTOR).findParents("partition").isEmpty());
      StoredConnectors stored = StoredConnectors.read(released, "one-table");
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

  private static Database setUp() throws Exception {
    Servers.postgres().createDatabase(Worker.DATABASE);
    Database admin = new Database(Servers.postgres().dataSource(Worker.DATABASE));
    admin.execute(
        Installation.login("my_service", ""),
        Installation.login("relay", "REPLICATION"),
        Files.readString(RELEASE.path("schema/one-table/outbox.sql")),
        Files.readString(RELEASE.path("schema/one-table/repair.sql")));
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
