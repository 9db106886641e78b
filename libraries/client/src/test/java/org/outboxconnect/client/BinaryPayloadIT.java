package org.outboxconnect.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.client.TestEvents.anEvent;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.client.DecodedChange.DecodedEvent;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.schema.SchemaScripts;
import org.postgresql.ds.PGSimpleDataSource;

/** Bytes and tombstones on their way into PostgreSQL. */
@Tag("extended")
class BinaryPayloadIT {

  @RegisterExtension static final OutboxDatabase database = OutboxDatabase.named("binary");
  @RegisterExtension static final TestDatabase released = TestDatabase.named("binary_v4");

  private static final List<OutboxEvent> WITH_TOMBSTONE =
      List.of(anEvent().build(), anEvent().tombstone().build());

  @ParameterizedTest
  @EnumSource(OutboxMode.class)
  void should_write_a_mixed_list_in_one_round_trip(OutboxMode mode) throws Exception {
    database.execute("SELECT outbox_allow_binary()");
    byte[] largest = new byte[900_000];
    new Random(1).nextBytes(largest);
    List<OutboxEvent> events =
        List.of(
            anEvent().payloadJson("null").build(),
            anEvent().payloadBytes(largest, "image/png").build(),
            anEvent().payloadBytes(new byte[0], "text/plain").build(),
            anEvent().tombstone().build());

    try (WireTap tap = new WireTap(database.server().port());
        Connection connection = through(tap)) {
      connection.setAutoCommit(false);
      TestDatabase.execute(connection, "SELECT 1"); // begins the transaction
      tap.forget();
      OutboxWriter.builder().mode(mode).build().appendAll(connection, events);
      assertThat(tap.roundTrips()).isOne();
      connection.commit();
    }

    List<DecodedEvent> relayed =
        database.relayed().stream().filter(event -> event.payload() != null).toList();
    assertThat(relayed)
        .extracting(DecodedEvent::headers)
        .containsExactly(
            "{}",
            "{\"content-type\": \"image/png\", \"__connect.outbox.payload\": \"bytes\"}",
            "{\"content-type\": \"text/plain\", \"__connect.outbox.payload\": \"bytes\"}",
            "{\"__connect.outbox.payload\": \"tombstone\"}");
    assertThat(PayloadFormat.BYTES.decode(relayed.get(1).payload())).isEqualTo(largest);
    assertThat(PayloadFormat.BYTES.decode(relayed.get(2).payload())).isEmpty();
    assertThat(PayloadFormat.TOMBSTONE.decode(relayed.get(3).payload())).isNull();
  }

  private static Connection through(WireTap tap) throws SQLException {
    PGSimpleDataSource source = database.dataSource();
    source.setPortNumbers(new int[] {tap.port()});
    source.setSslMode("disable");
    source.setGssEncMode("disable");
    return source.getConnection();
  }

  @Test
  void should_say_what_to_do_before_the_migration_and_before_a_relay_has_registered()
      throws SQLException {
    List<SchemaScripts.Script> scripts = SchemaScripts.OUTBOX.scripts();
    run(scripts.subList(0, 4));
    assertUnsupported("schema is too old", "run the migrations");

    run(scripts.subList(4, scripts.size()));
    assertUnsupported("SQLSTATE 0A000", "OutboxConverter");
  }

  private static void run(List<SchemaScripts.Script> scripts) throws SQLException {
    for (SchemaScripts.Script script : scripts) {
      try (Connection connection = released.begin()) {
        TestDatabase.execute(connection, script.text());
        connection.commit();
      }
    }
  }

  private static void assertUnsupported(String... texts) throws SQLException {
    for (OutboxMode mode : OutboxMode.values()) {
      OutboxWriter writer = OutboxWriter.builder().mode(mode).build();
      try (Connection connection = released.begin()) {
        assertThatThrownBy(() -> writer.appendAll(connection, WITH_TOMBSTONE))
            .hasMessageContainingAll(texts)
            .isInstanceOfSatisfying(
                UnsupportedPayloadException.class, e -> assertThat(e.eventIndex()).hasValue(1));
      }
    }
  }
}
