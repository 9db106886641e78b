package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.ReadmeCommands;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.RequiredTool;

/** On PostgreSQL 14, because pg_dump cannot read a server that is newer than itself. */
@Tag("extended")
class DumpRestoreIT {

  @RegisterExtension
  static final CdcPipeline PIPELINE = new CdcPipeline(stack -> Operator.stack(stack).postgres(14));

  /** A newer pg_dump writes two options that PostgreSQL 14 does not know. */
  private static final String DUMP_AND_RESTORE =
      """
      pg_dump --create --clean -f '%1$s' &&
      sed '/^SET transaction_timeout/d; s/ LOCALE_PROVIDER = libc//' '%1$s' |
      psql -v ON_ERROR_STOP=1 -d postgres
      """;

  private final List<String> written = new ArrayList<>();

  @Test
  @RequiredTool("pg_dump")
  void should_deliver_dumped_rows_and_new_events(@TempDir Path folder) throws Exception {
    PIPELINE.create(Operator.connector(PIPELINE, Operator.DEFAULT_PRESET));
    try (TopicReader reader = PIPELINE.reader("Order.events")) {
      write(OutboxMode.TRANSIENT, 5);
      reader.await(5);
      await("SELECT 1 WHERE NOT EXISTS (SELECT FROM outbox)");
      PIPELINE.stack().databaseProxy().cut();
      await("SELECT 1 FROM pg_replication_slots WHERE NOT active");
      write(OutboxMode.RETAINED, 5);
      write(OutboxMode.TRANSIENT, 5);

      ReadmeCommands.run(PIPELINE, DUMP_AND_RESTORE.formatted(folder.resolve("dump.sql")));
      assertThat(PIPELINE.texts("SELECT 1 FROM pg_replication_slots")).isEmpty();
      PIPELINE.stack().databaseProxy().restore();
      write(OutboxMode.TRANSIENT, 25);

      assertThat(reader.await(written.size()))
          .extracting(record -> TopicReader.header(record, "eventId"))
          .containsExactlyElementsOf(written);
      PIPELINE.awaitStreaming();
      PIPELINE.awaitStatus("problem IS NULL");
    }
  }

  private void write(OutboxMode mode, int count) throws SQLException {
    List<OutboxEvent> events =
        IntStream.range(0, count)
            .mapToObj(n -> OutboxEvent.of("Order", "one", "Happened", "{}"))
            .toList();
    try (Connection service = PIPELINE.service()) {
      OutboxWriter.builder().mode(mode).build().appendAll(service, events);
      service.commit();
    }
    events.forEach(event -> written.add(event.id().toString()));
  }

  private static void await(String query) {
    Wait.require(query, CdcPipeline.GENEROUS, () -> !PIPELINE.texts(query).isEmpty());
  }
}
