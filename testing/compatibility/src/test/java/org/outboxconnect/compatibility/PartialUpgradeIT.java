package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An upgrade commits each migration and can stop after any, before the admin files have run. So
 * writers, relays and housekeeping must work on every version since the latest release. The manual
 * replaces the plugin first, but the starter may migrate while the released one is running.
 */
@Tag("extended")
class PartialUpgradeIT {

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
