package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An upgrade commits each migration and can stop after any, before the admin files have run. So
 * writers, relays and housekeeping must work on every version since the latest release. The starter
 * may migrate while the released plugin is running. The current CDC connector waits for the version
 * that settles rows, and must then work without the admin files.
 */
@Tag("extended")
class PartialUpgradeIT {

  /** From the released V32 to V35, which the current CDC connector needs. */
  private static final int MIGRATIONS_FOR_CURRENT_PLUGIN = 3;

  @ParameterizedTest(name = "with the {0} plugin")
  @ValueSource(strings = {"released", "current"})
  void should_deliver_on_every_schema_version_since_the_latest_release(String plugin)
      throws Exception {
    Release release = Release.LATEST;
    release.assumeBuilt();
    Worker worker = plugin.equals("current") ? Worker.current() : Worker.released(release);
    Pipeline pipeline = new Pipeline(release, worker);
    try {
      pipeline.databases.installRelease();
      pipeline.databases.createReleasedSlots();
      for (int i = 0; plugin.equals("current") && i < MIGRATIONS_FOR_CURRENT_PLUGIN; i++) {
        pipeline.databases.applyNextOutboxMigration();
      }
      pipeline.relays.create();
      pipeline.writers.startLoad();
      pipeline.awaitFlow();

      for (int left = pipeline.databases.pendingOutboxMigrations(); left > 0; left--) {
        pipeline.writers.atFullRate(pipeline.databases::applyNextOutboxMigration);
        pipeline.awaitFlow();
        pipeline.databases.runHousekeeping();
        pipeline.relays.restartOneOfEachKind();
      }

      pipeline.awaitFlow();
      pipeline.writers.stopLoad();
      pipeline.topics.awaitDelivery(pipeline.writers.committed());
      assertThat(pipeline.databases.producerAdmin.column("SELECT possible_gap FROM outbox_status"))
          .containsOnlyNulls();
    } finally {
      pipeline.clear();
    }
  }
}
