package org.outboxconnect.it.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.testing.RequiredTool;

/** Builds the release, unless {@code -Drelease.built=true} says that target/dist is current. */
@Tag("extended")
class ReleaseIT {

  private static final String VERSION = System.getProperty("outbox.version");
  private static final Path DIST = CdcPipeline.root().resolve("target/dist");

  @BeforeAll
  static void buildRelease() throws IOException {
    if (!Boolean.getBoolean("release.built")) {
      run("scripts/release");
    }
  }

  @Test
  @RequiredTool("unzip")
  void should_pass_the_checks_of_a_release() throws IOException {
    assertThat(run("testing/verify-release.sh")).contains("ok: demo");
  }

  @Test
  void should_attach_the_whole_release_to_its_tag(@TempDir Path download) throws IOException {
    run("scripts/release-assets v" + VERSION);

    assertThat(run("cd target/assets; sha256sum -c SHA256SUMS"))
        .contains("outbox-connect-%s.tar.gz: OK".formatted(VERSION));
    run("tar -xzf target/assets/outbox-connect-all-*.tar.gz -C '%s'".formatted(download));
    assertThat(run("diff -r target/dist '%s/outbox-connect-all-%s'".formatted(download, VERSION)))
        .isEmpty();
  }

  @Test
  void should_refuse_the_tag_of_another_version() {
    assertThatThrownBy(() -> run("scripts/release-assets v0.0.1"))
        .hasMessageContaining("no release for the tag [v0.0.1]");
  }

  @Test
  @RequiredTool("psql")
  void should_deliver_alert_and_survive_a_failover_when_a_user_follows_the_readme(
      @TempDir Path home) throws Exception {
    try (ReadmeUser user = new ReadmeUser(DIST, home)) {
      user.installsThePlugin();
      user.installs("");
      user.writesAndReadsAnEvent();
      user.getsAnAlert();
      user.findsNoPasswordInTheLogOrTheConnector();
      user.losesNothingInAFailover();

      assertThat(user.remainingCommands()).isEmpty();
    }
  }

  @Test
  @RequiredTool("psql")
  void should_deliver_when_a_user_posts_the_connector_as_the_readme_shows(@TempDir Path home)
      throws Exception {
    try (ReadmeUser user = new ReadmeUser(DIST, home)) {
      user.installsThePlugin();
      user.installsAndPostsTheConnector();
      user.writesAndReadsAnEvent();
    }
  }

  @Test
  @RequiredTool("psql")
  void should_deliver_and_alert_when_a_user_follows_the_readme_for_one_table(@TempDir Path home)
      throws Exception {
    try (ReadmeUser user = new ReadmeUser(DIST, home)) {
      user.installsThePlugin();
      user.installs(" --one-table");
      user.writesWithTheOneTableWriter();
      user.getsAnAlert();
      user.findsNoPasswordInTheLogOrTheConnector();
    }
  }

  @Test
  @RequiredTool("psql")
  void should_deliver_and_alert_when_a_user_follows_the_page_for_plain_connect(@TempDir Path home)
      throws Exception {
    try (PlainConnectUser user = new PlainConnectUser(DIST, home)) {
      user.installsTheJars();
      user.preparesTheDatabase();
      user.postsTheConnector();
      user.writesAndReadsAnEvent();
      user.getsAnAlert();

      assertThat(user.remainingCommands()).isEmpty();
    }
  }

  @Test
  @RequiredTool("psql")
  void should_deliver_alert_and_grow_when_a_user_follows_the_page_for_one_table(@TempDir Path home)
      throws Exception {
    try (OneTableUser user = new OneTableUser(DIST, home)) {
      user.installsThePlugin();
      user.createsTheTableAndTheConnector();
      user.writesAndReadsAnEvent();
      user.getsAnAlert();
      user.findsOnlyTheTableAndThePublication();
      user.addsAnInboxAndDeletesOldRows();
      user.repairsALostSlot();
      user.addsAndRemovesASecondService();
      user.movesToTheFullInstallation();
      user.goesBackToOneTable();
      user.movesTheInbox();

      assertThat(user.remainingCommands()).isEmpty();
    }
  }

  private static String run(String command) throws IOException {
    try (Terminal terminal = new Terminal(CdcPipeline.root())) {
      return terminal.run(command);
    }
  }
}
