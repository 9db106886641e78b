package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator.ReplaceUnderscores;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.schema.SchemaScripts;

/**
 * Events that were written without a usable slot reach Kafka by the procedure of
 * docs/operations/slot-recovery.md, with the ids that the writer was told.
 */
@DisplayNameGeneration(ReplaceUnderscores.class)
class RecoveryIT {

  private static final String KEPT =
      "SELECT id FROM outbox WHERE published_at IS NULL ORDER BY position";
  private static final String RESEND = "SELECT outbox_resend(keep_rows => false)";

  @RegisterExtension static final CdcRoad ROAD = new CdcRoad();

  @BeforeEach
  void startAnew() throws SQLException {
    ROAD.removeRelay();
  }

  @Test
  void should_deliver_events_that_were_written_before_the_slot_existed() throws Exception {
    List<String> events = write("Early", "1", "2", "3");
    assertThat(ROAD.texts(KEPT)).isEqualTo(events);

    makeSlot();
    ROAD.createConnector();
    ROAD.run(RESEND);

    try (TopicReader reader = ROAD.reader("Early.events")) {
      assertThat(deliveredIds(reader, 3)).isEqualTo(events);
    }
    assertThat(ROAD.texts("SELECT id FROM outbox")).isEmpty();
  }

  @Test
  void should_deliver_every_event_when_the_slot_was_recreated() throws Exception {
    makeSlot();
    ROAD.createConnector();
    try (TopicReader reader = ROAD.reader("Recreated.events")) {
      List<String> before = write("Recreated", "before");
      assertThat(deliveredIds(reader, 1)).isEqualTo(before);
      ROAD.stopConnector();
      ROAD.run("SELECT pg_drop_replication_slot('outbox')");
      List<String> fallback = write("Recreated", "without a slot");
      makeSlot();
      List<String> inSlot = write("Recreated", "1", "2", "3", "4", "5", "6", "7", "8", "9", "10");
      assertThat(ROAD.texts(KEPT)).isEqualTo(fallback);
      ROAD.rest().resume(CdcRoad.CONNECTOR);
      assertThat(ROAD.awaitFailure()).contains("no longer available on the server");

      ReadmeCommands.recoverSlot(ROAD, false);

      assertThat(deliveredIds(reader, 12)).isEqualTo(joined(joined(before, inSlot), fallback));
      assertThat(ROAD.texts("SELECT id FROM outbox")).isEmpty();
    }
  }

  private static void makeSlot() throws SQLException {
    try (Connection superuser = ROAD.superuser()) {
      SchemaScripts.ADMIN.apply(superuser);
    }
  }

  /** Writes one transaction each, all of one aggregate, and returns their ids. */
  private static List<String> write(String aggregateType, String... payloads) throws SQLException {
    List<String> ids = new ArrayList<>();
    for (String text : payloads) {
      OutboxEvent event = OutboxEvent.of(aggregateType, "one", "Happened", '"' + text + '"');
      ROAD.write(List.of(event));
      ids.add(event.id().toString());
    }
    return ids;
  }

  private static List<String> deliveredIds(TopicReader reader, int count) {
    return reader.await(count).stream().map(record -> TopicReader.header(record, "id")).toList();
  }

  private static List<String> joined(List<String> first, List<String> then) {
    return Stream.concat(first.stream(), then.stream()).toList();
  }
}
