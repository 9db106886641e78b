package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The database and the plugin are upgraded at different times, while services keep writing. */
@Tag("extended")
class PartialUpgradeIT {

  private static final Release RELEASE = Release.LATEST;

  /** The first migration that refuses until the stored events are converted. */
  private static final int NEEDS_CONVERSION = 37;

  private Pipeline pipeline;

  @AfterEach
  void clear() throws Exception {
    if (pipeline != null) {
      pipeline.clear();
    }
  }

  /** The starter applies the migrations that it can while the released plugin is running. */
  @Test
  void should_lose_nothing_if_the_database_is_upgraded_before_the_plugin() throws Exception {
    runRelease();
    pipeline.writers.startLoad();
    pipeline.awaitFlow();
    while (pipeline.databases.nextOutboxVersion() < NEEDS_CONVERSION) {
      pipeline.writers.atFullRate(pipeline.databases::applyNextOutboxMigration);
      pipeline.awaitFlow();
      pipeline.databases.runHousekeeping();
      pipeline.relays.restartOneOfEachKind();
    }
    pipeline.awaitFlow();

    StoredConnectors connectors = pipeline.relays.shutDown();
    pipeline.writers.atFullRate(pipeline.databases::upgrade);
    pipeline.relays.restartOn(Worker.released(RELEASE), connectors);
    awaitPolledEvents();
    pipeline.databases.runHousekeeping();
    pipeline.relays.restartOneOfEachKind();
    awaitPolledEvents();
    connectors = pipeline.relays.shutDown();
    pipeline.relays.restartOn(Worker.current(), connectors);

    assertAllDeliveredInOrder();
  }

  @Test
  void should_wait_for_install_if_the_plugin_is_upgraded_before_the_database() throws Exception {
    runRelease();
    pipeline.relays.restartOn(Worker.current(), pipeline.relays.shutDown());
    pipeline.writers.startLoad();
    awaitPolledEvents();
    List<Event> waiting =
        pipeline.writers.committed().stream().filter(event -> !isPolled(event)).toList();
    assertThat(pipeline.topics.undelivered(waiting)).isNotEmpty().isEqualTo(waiting);

    pipeline.databases.upgrade();

    assertAllDeliveredInOrder();
  }

  private void runRelease() throws Exception {
    RELEASE.assumeBuilt();
    pipeline = new Pipeline(RELEASE, Worker.released(RELEASE));
    pipeline.databases.installRelease();
    pipeline.databases.createReleasedSlots();
    pipeline.relays.create();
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
