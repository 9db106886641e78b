package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An upgrade commits each migration and can stop after any, before the admin files have run. So
 * writers, relays and housekeeping must work on every version. The manual replaces the plugin
 * first, but the starter may migrate while the released one is running.
 */
@Tag("ci")
class PartialUpgradeIT {

  @ParameterizedTest(name = "with the {0} plugin")
  @ValueSource(strings = {"released", "current"})
  void should_deliver_on_every_schema_version_since_the_second_release(
      String plugin, @TempDir Path plugins) throws Exception {
    upgradeStepByStep(Release.SECOND, plugin, plugins);
  }

  @ParameterizedTest(name = "with the {0} plugin")
  @Tag("soak")
  @ValueSource(strings = {"released", "current"})
  void should_deliver_on_every_schema_version_since_the_first_release(
      String plugin, @TempDir Path plugins) throws Exception {
    upgradeStepByStep(Release.FIRST, plugin, plugins);
  }

  private void upgradeStepByStep(Release release, String plugin, Path plugins) throws Exception {
    release.assumeBuilt();
    Path archive = plugin.equals("current") ? Current.pluginArchive() : release.pluginArchive();
    try (Pipeline pipeline =
        new Pipeline(release, archive, plugins, "PartialUpgradeIT-" + release + "-" + plugin)) {
      pipeline.databases.installRelease();
      pipeline.databases.createReleasedSlots();
      pipeline.relays.create();
      pipeline.writers.startLoad();
      pipeline.awaitFlow();

      while (pipeline.databases.applyNextOutboxMigration()) {
        pipeline.awaitFlow();
        pipeline.databases.runHousekeeping();
        pipeline.relays.restartOneOfEachKind();
      }

      pipeline.awaitFlow();
      pipeline.writers.stopLoad();
      pipeline.topics.awaitDelivery(pipeline.writers.committed());
      assertThat(pipeline.databases.producerAdmin.column("SELECT possible_gap FROM outbox_status"))
          .containsOnlyNulls();
    }
  }
}
