package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.compatibility.Backoff.await;

import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The database and the plugin are upgraded at different times, while services keep writing. */
@Tag("extended")
class PartialUpgradeIT {

  /** The last release whose events an upgrade converts. */
  private static final Release CONVERTED = Release.V0_8_0;

  /** The first migration that refuses until the stored events are converted. */
  private static final int NEEDS_CONVERSION = 37;

  private Pipeline pipeline;

  @AfterEach
  void clear() throws Exception {
    if (pipeline != null) {
      pipeline.clear();
    }
  }

  /** The starter applies the migrations while the released plugin is running. */
  @Test
  void should_keep_delivering_if_the_database_is_upgraded_before_the_plugin() throws Exception {
    runRelease(Release.LATEST);
    migrateUnderLoad(Integer.MAX_VALUE);
    pipeline.upgrade();
    pipeline.awaitFlow();

    pipeline.relays.restartOn(Worker.current(), pipeline.relays.shutDown());

    assertAllDeliveredInOrder();
  }

  /** A connector of 0.9.0 would take a moved row for one that its slot has missed. */
  @Test
  void should_move_overtaken_rows_only_while_the_current_plugin_runs() throws Exception {
    runRelease(Release.V0_9_0);
    pipeline.upgrade();
    assertThat(overtakeAndCountMoves("released")).containsOnly(0);

    pipeline.relays.restartOn(Worker.current(), pipeline.relays.shutDown());
    assertThat(overtakeAndCountMoves("current")).allMatch(moves -> moves > 0);

    pipeline.relays.restartOn(Worker.released(Release.V0_9_0), pipeline.relays.shutDown());
    assertThat(overtakeAndCountMoves("rolled-back")).containsOnly(0);
  }

  /**
   * Lets transactions overtake each other in each outbox with slots, and requires that their events
   * arrive once and in the order of the commits. Returns how many rows each outbox has moved.
   */
  private List<Integer> overtakeAndCountMoves(String prefix) throws Exception {
    pipeline.writers.writeToAll();
    pipeline.topics.awaitDelivery(pipeline.writers.committed()); // Each relay has registered.
    List<Event> committed = new ArrayList<>();
    List<Integer> moves = new ArrayList<>();
    Database admin = pipeline.databases.producerAdmin;
    for (Outbox outbox : Outbox.WITH_SLOTS) {
      try (Connection slow = pipeline.databases.writer.dataSource().getConnection();
          Connection fast = pipeline.databases.writer.dataSource().getConnection()) {
        slow.setAutoCommit(false);
        fast.setAutoCommit(false);
        for (int n = 0; n < 50; n++) {
          Event last = outbox.event("RETAINED", prefix + n);
          Event first = outbox.event("RETAINED", prefix + n);
          pipeline.releasedClient.write(slow, last);
          pipeline.releasedClient.write(fast, first);
          fast.commit();
          slow.commit();
          committed.addAll(List.of(first, last));
        }
      }
      String rows = "SELECT 1 FROM %s WHERE ".formatted(outbox.qualifiedName());
      await("settled rows")
          .atMost(UpgradeIT.TIMEOUT)
          .until(() -> admin.column(rows + "published_at IS NULL").isEmpty());
      String moved = "first_position IS NOT NULL AND aggregate_id LIKE '%s%%'".formatted(prefix);
      moves.add(admin.column(rows + moved).size());
    }
    pipeline.writers.writeToAll();
    pipeline.topics.awaitDelivery(pipeline.writers.committed());
    pipeline.topics.awaitDelivery(committed);
    pipeline.topics.assertInOrder(committed);
    assertThat(pipeline.topics.repeated(committed)).as("duplicates").isEmpty();
    return moves;
  }

  @Test
  void should_keep_delivering_if_the_plugin_is_upgraded_before_the_database() throws Exception {
    runRelease(Release.LATEST);
    pipeline.writers.startLoad();
    pipeline.relays.restartOn(Worker.current(), pipeline.relays.shutDown());
    pipeline.awaitFlow();

    pipeline.upgrade();

    assertAllDeliveredInOrder();
  }

  @Test
  void should_lose_nothing_if_the_events_are_converted_before_the_plugin_is_upgraded()
      throws Exception {
    runRelease(CONVERTED);
    migrateUnderLoad(NEEDS_CONVERSION);

    StoredConnectors connectors = pipeline.relays.shutDown();
    pipeline.upgrade();
    pipeline.relays.restartOn(Worker.released(CONVERTED), connectors);
    awaitPolledEvents();
    pipeline.databases.runHousekeeping();
    pipeline.relays.restartOneOfEachKind();
    awaitPolledEvents();
    connectors = pipeline.relays.shutDown();
    pipeline.relays.restartOn(Worker.current(), connectors);

    assertAllDeliveredInOrder();
  }

  @Test
  void should_wait_for_the_conversion_if_the_plugin_is_upgraded_first() throws Exception {
    runRelease(CONVERTED);
    pipeline.relays.restartOn(Worker.current(), pipeline.relays.shutDown());
    pipeline.writers.startLoad();
    pipeline.writers.awaitProgress();
    List<Event> waiting = List.copyOf(pipeline.writers.committed());
    assertThat(pipeline.topics.undelivered(waiting)).isNotEmpty().isEqualTo(waiting);

    pipeline.upgrade();

    assertAllDeliveredInOrder();
  }

  private void runRelease(Release release) throws Exception {
    release.assumeBuilt();
    pipeline = new Pipeline(release, Worker.released(release));
    pipeline.databases.installRelease();
    pipeline.databases.createReleasedSlots();
    pipeline.relays.create();
  }

  /** Applies the migrations before {@code end} one by one. Events must arrive after each. */
  private void migrateUnderLoad(int end) throws Exception {
    pipeline.writers.startLoad();
    pipeline.awaitFlow();
    while (pipeline.databases.pendingOutboxVersions().stream().anyMatch(version -> version < end)) {
      pipeline.writers.atFullRate(pipeline.databases::applyNextOutboxMigration);
      pipeline.awaitFlow();
      pipeline.databases.runHousekeeping();
      pipeline.relays.restartOneOfEachKind();
    }
    pipeline.awaitFlow();
  }

  private void awaitPolledEvents() throws Exception {
    pipeline.writers.awaitProgress();
    pipeline.topics.awaitDelivery(
        pipeline.writers.committed().stream().filter(PartialUpgradeIT::isPolled).toList());
  }

  private static boolean isPolled(Event event) {
    return event.table().equals(Outbox.POLLED.qualifiedName());
  }

  private void assertAllDeliveredInOrder() throws Exception {
    pipeline.awaitFlow();
    pipeline.writers.stopLoad();
    pipeline.topics.awaitDelivery(pipeline.writers.committed());
    pipeline.topics.assertInOrder(pipeline.writers.committed());
    assertThat(pipeline.databases.producerAdmin.column("SELECT possible_gap FROM outbox_status"))
        .containsOnlyNulls();
  }
}
