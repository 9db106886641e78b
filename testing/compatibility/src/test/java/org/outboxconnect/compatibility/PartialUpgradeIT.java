package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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

  /** The migration from which only the current plugin reads a slot. */
  private static final int NEEDS_THIS_PLUGIN = 46;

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
    migrateUnderLoad(NEEDS_THIS_PLUGIN);
    assertThatThrownBy(pipeline.databases::applyNextOutboxMigration)
        .hasMessageContaining("A connector of an earlier release");
    pipeline.awaitFlow();

    StoredConnectors connectors = pipeline.relays.shutDown();
    pipeline.upgrade();
    pipeline.relays.restartOn(Worker.current(), connectors);

    assertAllDeliveredInOrder();
  }

  @Test
  void should_lose_nothing_if_the_plugin_is_upgraded_before_the_database() throws Exception {
    runRelease(Release.LATEST);
    pipeline.writers.startLoad();
    pipeline.relays.restartOn(Worker.current(), pipeline.relays.shutDown());
    awaitPolledEvents();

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
