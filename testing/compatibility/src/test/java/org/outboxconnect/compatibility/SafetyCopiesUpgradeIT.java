package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A release stores safety copies, and the slots are lost after the upgrade. */
@Tag("extended")
class SafetyCopiesUpgradeIT {

  private static final List<Outbox> OUTBOXES =
      List.of(Outbox.DEFAULT, Outbox.CUSTOM, Outbox.SHARDED);

  private Pipeline pipeline;

  static List<Release> releases() {
    return Release.since(Release.V0_6_0);
  }

  @AfterEach
  void clear() throws Exception {
    if (pipeline != null) {
      pipeline.clear();
    }
  }

  @ParameterizedTest(name = "from {0}")
  @MethodSource("releases")
  void should_restore_the_released_copies_in_order_when_the_slots_are_lost(Release release)
      throws Exception {
    List<Event> streamed = runRelease(release);
    StoredConnectors connectors = pipeline.relays.shutDown();
    List<Event> copied = writeToEachAggregate(5);
    Database admin = pipeline.databases.producerAdmin;
    assertThat(admin.column("SELECT event_id FROM outbox_copies"))
        .containsExactlyInAnyOrderElementsOf(
            copied.stream().map(event -> event.id().toString()).toList());
    StoredRows copies = StoredRows.read(admin, "outbox_copies");

    pipeline.databases.upgrade();
    assertThat(copies.lost()).as("copies that the migration changed or deleted").isEmpty();
    // A login in the owner role could have written without copies, which is a possible gap.
    admin.execute("ALTER ROLE migrator NOLOGIN");
    try {
      loseSlotsAndRecover();
    } finally {
      admin.execute("ALTER ROLE migrator LOGIN");
    }
    assertThat(pipeline.topics.undelivered(copied)).isEqualTo(copied);
    pipeline.relays.restartOn(Worker.current(), connectors);

    pipeline.topics.awaitDelivery(copied);
    streamed.forEach(first -> assertInOrderAndWithTheBytesOf(first, copied));
    assertThat(admin.column("SELECT event_id FROM outbox_copies")).isEmpty();
    assertThat(admin.column("SELECT possible_gap FROM outbox_status")).containsOnlyNulls();
  }

  /** Returns an event of each aggregate, which the release has delivered from its slot. */
  private List<Event> runRelease(Release release) throws Exception {
    release.assumeBuilt();
    pipeline = new Pipeline(release, Worker.released(release));
    pipeline.databases.installRelease();
    pipeline.databases.createReleasedSlots();
    List<Event> streamed = writeToEachAggregate(1); // before any heartbeat, and so without copies
    pipeline.relays.create();
    pipeline.topics.awaitDelivery(streamed);
    for (Outbox outbox : OUTBOXES) {
      pipeline.databases.copyEveryEvent(outbox);
    }
    await("a heartbeat that Kafka has acknowledged since, so that the copies leave no gap")
        .atMost(UpgradeIT.TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(
                        pipeline.databases.producerAdmin.column(
                            "SELECT acknowledged_at > enabled_at FROM outbox_copying"))
                    .containsOnly("t"));
    await("an offset of each CDC connector")
        .atMost(UpgradeIT.TIMEOUT)
        .until(pipeline.relays::offsets, pipeline.relays::areOfOutboxCdcSource);
    return streamed;
  }

  /** Omits retained events, which need no copies. */
  private List<Event> writeToEachAggregate(int count) throws SQLException {
    List<Event> written = new ArrayList<>();
    for (int round = 0; round < count; round++) {
      for (Event event : OUTBOXES.stream().flatMap(outbox -> outbox.events().stream()).toList()) {
        if (!event.mode().equals("RETAINED")) {
          written.add(pipeline.writers.write(event));
        }
      }
    }
    return written;
  }

  private void loseSlotsAndRecover() throws Exception {
    Servers.awaitIdleSlots();
    pipeline.databases.producerAdmin.execute(
        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots");
    Outboxctl.Result result =
        new Outboxctl(Current.outboxctlJar(), Servers.environment(Worker.DATABASE))
            .run("recover --yes --no-connector");
    assertThat(result.exitCode()).as("recover: %s", result).isZero();
  }

  private void assertInOrderAndWithTheBytesOf(Event streamed, List<Event> copied) {
    Topics topics = pipeline.topics;
    List<Event> aggregate =
        copied.stream()
            .filter(event -> event.topic().equals(streamed.topic()))
            .filter(event -> event.aggregateId().equals(streamed.aggregateId()))
            .toList();
    assertThat(aggregate.stream().map(topics::offset).toList())
        .as("offsets after %s", streamed)
        .hasSizeGreaterThan(1)
        .isSorted();
    assertThat(aggregate.stream().map(topics::bytes)).containsOnly(topics.bytes(streamed));
  }
}
