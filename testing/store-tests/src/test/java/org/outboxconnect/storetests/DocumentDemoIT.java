package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.testing.RequiredTool;

/** The demo kills its relay. With {@code polling}, a worker runs the store's archive. */
class DocumentDemoIT {

  @ParameterizedTest
  @Tag("ci")
  @RequiredTool({"mongod", "moto_server"})
  @ValueSource(strings = {"mongodb", "dynamodb"})
  void should_lose_nothing_when_the_worker_is_killed(String store) throws Exception {
    assertNothingLost(store, "polling");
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
    String output =
        Tools.java(
            0,
            Map.of(),
            "-cp",
            System.getProperty("java.class.path"),
            "org.outboxconnect.demo.Demo --events 300 --store %s --relay %s"
                .formatted(store, relay));

    assertThat(output).contains(" applied=300 lost=0 ").doesNotContain("outage_ms=0 ");
  }
}
