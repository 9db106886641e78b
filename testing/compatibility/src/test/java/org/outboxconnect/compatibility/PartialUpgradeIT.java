package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An upgrade commits each migration and can stop after any, before the admin files have run. So
 * writers, relays and housekeeping must work on every version. The manual replaces the plugin
 * first, but the starter may migrate while the released one is running.
 */
@Tag("extended")
class PartialUpgradeIT {

  @Test
  void should_deliver_with_the_current_plugin_on_every_schema_version_since_0_2_0()
      throws Exception {
    upgradeStepByStep(Release.V0_2_0, "current", Release.V0_2_0);
  }

  /** No change can affect a released plugin on a released schema. */
  @Test
  void should_deliver_with_a_released_plugin_on_every_unreleased_schema_version() throws Exception {
    upgradeStepByStep(Release.V0_2_0, "released", Release.LATEST);
  }

  @Test
  @Tag("soak")
  void should_deliver_with_a_released_plugin_on_every_schema_version_since_0_2_0()
      throws Exception {
    upgradeStepByStep(Release.V0_2_0, "released", Release.V0_2_0);
  }

  @ParameterizedTest(name = "with the {0} plugin")
  @Tag("soak")
  @ValueSource(strings = {"released", "current"})
  void should_deliver_on_every_schema_version_since_0_1_0(String plugin) throws Exception {
    upgradeStepByStep(Release.V0_1_0, plugin, Release.V0_1_0);
  }

  /** It does not stop after the migrations that {@code checkedAfter} has. */
  private void upgradeStepByStep(Release release, String plugin, Release checkedAfter)
      throws Exception {
    int unchecked = migrations(checkedAfter) - migrations(release);
    Worker worker = plugin.equals("current") ? Worker.current() : Worker.released(release);
    Pipeline pipeline = new Pipeline(release, worker);
    try {
      pipeline.databases.installRelease();
      pipeline.databases.createReleasedSlots();
      pipeline.relays.create();
      pipeline.writers.startLoad();
      pipeline.awaitFlow();

      for (int step = 0; step < unchecked; step++) {
        pipeline.databases.applyNextOutboxMigration();
      }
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

  private static int migrations(Release release) throws IOException {
    release.assumeBuilt();
    return release.files("schema/migrations/outbox").size();
  }
}
