package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A release leaves undelivered events of the same aggregates in every form that it can store. The
 * upgrade, under load, must turn them into rows that arrive in order.
 */
@Tag("extended")
class ConversionIT {

  enum Slots {
    WORKING,
    LOST
  }

  enum Run {
    ONCE,
    KILLED_AT_EACH_STEP
  }

  /** The aggregate whose events use the write modes in turn. */
  private static final String MIXED = "mixed";

  /** V33 to V37 and the three transactions of the conversion. */
  private static final int LEAST_STEPS = 8;

  private final List<Event> mixed = new ArrayList<>();
  private Pipeline pipeline;
  private Database admin;

  static Stream<Arguments> upgrades() {
    return Stream.of(
        arguments(Release.V0_8_0, Slots.WORKING, Run.ONCE),
        arguments(Release.V0_8_0, Slots.LOST, Run.ONCE),
        arguments(Release.V0_8_0, Slots.WORKING, Run.KILLED_AT_EACH_STEP),
        arguments(Release.V0_8_0, Slots.LOST, Run.KILLED_AT_EACH_STEP),
        arguments(Release.V0_7_0, Slots.LOST, Run.ONCE),
        arguments(Release.V0_6_0, Slots.LOST, Run.ONCE));
  }

  @AfterEach
  void clear() throws Exception {
    if (pipeline != null) {
      pipeline.clear();
    }
  }

  @ParameterizedTest(name = "from {0}, slots {1}, {2}")
  @MethodSource("upgrades")
  void should_deliver_every_stored_form_in_order(Release release, Slots slots, Run run)
      throws Exception {
    runRelease(release);
    List<Event> streamed = events();
    StoredConnectors connectors = pipeline.relays.shutDown();
    leaveSpilledEvents();
    leaveRestoredCopiesAndFallbackRows();
    Event reused = leaveCopiedEventsInTheSlots();
    admin.execute("SELECT outbox_clear_gap(outbox_table) FROM outbox_registry");
    pipeline.writers.startLoad();
    pipeline.writers.awaitProgress();
    if (slots == Slots.LOST) {
      dropSlots();
    }
    writeToAll();

    pipeline.writers.atFullRate(() -> {
      pipeline.writers.leaveWalMessage();
      if (run == Run.ONCE) {
        pipeline.databases.upgrade();
      } else {
        assertThat(new KilledUpgrade(pipeline.databases).run()).isGreaterThanOrEqualTo(LEAST_STEPS);
      }
    });
    writeToAll();
    List<Event> written = events();
    assertThat(pipeline.topics.undelivered(written).size())
        .as("backlog for the current plugin")
        .isEqualTo(written.size() - streamed.size());
    pipeline.relays.restartOn(Worker.current(), connectors);
    pipeline.awaitFlow();
    pipeline.writers.stopLoad();

    pipeline.topics.awaitDelivery(events());
    pipeline.topics.assertInOrder(events());
    pipeline.topics.awaitValues(reused, 2);
    streamed.forEach(this::assertAggregateHasTheBytesOf);
    assertOnlyMarkedRetainedRowsRemain();
    if (slots == Slots.WORKING) {
      assertThat(admin.column("SELECT possible_gap FROM outbox_status")).containsOnlyNulls();
    }
  }

  /** Lets the release deliver an event of each aggregate, and turn its safety copies on. */
  private void runRelease(Release release) throws Exception {
    release.assumeBuilt();
    pipeline = new Pipeline(release, Worker.released(release));
    admin = pipeline.databases.producerAdmin;
    pipeline.databases.installRelease();
    pipeline.databases.createReleasedSlots();
    writeToAll();
    pipeline.relays.create();
    pipeline.topics.awaitDelivery(events());
    for (Outbox outbox : Outbox.WITH_SLOTS) {
      pipeline.databases.copyEveryEvent(outbox);
    }
    await("a heartbeat that Kafka has acknowledged since, so that the copies leave no gap")
        .atMost(UpgradeIT.TIMEOUT)
        .untilAsserted(() ->
            assertThat(admin.column("SELECT acknowledged_at > enabled_at FROM outbox_copying"))
                .containsOnly("t"));
    await("an offset of each CDC connector")
        .atMost(UpgradeIT.TIMEOUT)
        .until(pipeline.relays::offsets, pipeline.relays::areOfOutboxCdcSource);
  }

  /** The release loses its slots and replaces them, but its connector never runs again. */
  private void leaveRestoredCopiesAndFallbackRows() throws Exception {
    writeToAll();
    dropSlots();
    writeToAll();
    pipeline.databases.createReleasedSlots();
    assertThat(admin.column("SELECT DISTINCT position < 0 FROM outbox_fallback"))
        .as("whether the fallback rows are restored copies")
        .containsExactlyInAnyOrder("t", "f");
  }

  private void leaveSpilledEvents() throws Exception {
    writeToAll();
    for (Outbox outbox : Outbox.WITH_SLOTS) {
      pipeline.databases.runReleased("spill --yes --outbox " + outbox.qualifiedName());
    }
    assertThat(admin.column("SELECT DISTINCT slot_name FROM outbox_held WHERE state = 'spilled'"))
        .hasSize(4);
  }

  /** Returns an event whose ID a second event has too. */
  private Event leaveCopiedEventsInTheSlots() throws SQLException {
    writeToAll();
    Event reused = pipeline.writers.write(Outbox.DEFAULT.event("TRANSIENT", "reused"));
    pipeline.writers.write(reused.withPayload("{\"second\": true}"));
    assertThat(admin.column("SELECT event_id FROM outbox_copies")).contains(reused.id().toString());
    return reused;
  }

  private void dropSlots() throws SQLException {
    Servers.awaitIdleSlots();
    assertThat(admin.column("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"))
        .hasSize(4);
  }

  /** While the load runs, only it writes to its aggregates, as if it had locked them. */
  private void writeToAll() throws SQLException {
    if (!pipeline.writers.hasLoad()) {
      pipeline.writers.writeToAll();
    }
    for (int round = 0; round < 2; round++) {
      for (Outbox outbox : Outbox.WITH_SLOTS) {
        for (String mode : outbox.modes) {
          mixed.add(pipeline.writers.write(outbox.event(mode, MIXED)));
        }
      }
    }
  }

  private List<Event> events() {
    return Stream.concat(pipeline.writers.committed().stream(), mixed.stream()).toList();
  }

  private void assertAggregateHasTheBytesOf(Event streamed) {
    assertThat(
            events().stream()
                .filter(event -> event.topic().equals(streamed.topic()))
                .filter(event -> event.aggregateId().equals(streamed.aggregateId()))
                .map(pipeline.topics::bytes))
        .containsOnly(pipeline.topics.bytes(streamed));
  }

  private void assertOnlyMarkedRetainedRowsRemain() {
    for (Outbox outbox : Outbox.WITH_SLOTS) {
      List<String> retained =
          events().stream()
              .filter(event -> event.table().equals(outbox.qualifiedName()))
              .filter(event -> event.mode().equals("RETAINED"))
              .map(event -> event.id() + " t")
              .toList();
      String rows =
          "SELECT concat_ws(' ', id, published_at IS NOT NULL) FROM " + outbox.qualifiedName();
      await()
          .atMost(UpgradeIT.TIMEOUT)
          .untilAsserted(
              () -> assertThat(admin.column(rows)).containsExactlyInAnyOrderElementsOf(retained));
    }
  }
}
