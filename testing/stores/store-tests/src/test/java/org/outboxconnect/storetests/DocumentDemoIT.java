package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.testing.RequiredTool;

/** The demo kills its relay. With {@code polling}, a worker runs the store's archive. */
@Tag("extended")
class DocumentDemoIT {

  @Test
  @RequiredTool("mongod")
  void should_lose_nothing_from_mongodb_when_the_worker_is_killed() throws Exception {
    assertNothingLost("mongodb", "polling");
  }

  /** A kill needs more events than the emulator handles in a minute. */
  @Test
  @RequiredTool("moto_server")
  void should_deliver_from_dynamodb_with_its_archive_on_a_worker() throws Exception {
    assertThat(demo("--events 20 --no-kill --store dynamodb --relay polling"))
        .contains(" applied=20 lost=0 ");
  }

  @Test
  @Tag("soak")
  @RequiredTool("moto_server")
  void should_lose_nothing_from_dynamodb_when_the_worker_is_killed() throws Exception {
    assertNothingLost("dynamodb", "polling");
  }

  @ParameterizedTest
  @Tag("soak")
  @RequiredTool({"mongod", "moto_server"})
  @ValueSource(strings = {"mongodb", "dynamodb"})
  void should_lose_nothing_when_the_embedded_relay_is_killed(String store) throws Exception {
    assertNothingLost(store, "embedded");
  }

  @ParameterizedTest
  @Tag("soak")
  @NeedsFirestore
  @ValueSource(strings = {"embedded", "polling"})
  void should_lose_nothing_from_firestore(String relay) throws Exception {
    assertNothingLost("firestore", relay);
  }

  private static void assertNothingLost(String store, String relay) throws Exception {
    assertThat(demo("--events 300 --store %s --relay %s".formatted(store, relay)))
        .contains(" applied=300 lost=0 ")
        .doesNotContain("outage_ms=0 ");
  }

  private static String demo(String options) throws Exception {
    return Tools.java(
        0,
        Map.of(),
        "-cp",
        System.getProperty("java.class.path"),
        "org.outboxconnect.demo.Demo " + options);
  }
}
