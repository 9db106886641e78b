package org.outboxconnect.it.polling;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.relay.internal.engine.Stores;
import org.outboxconnect.relay.store.EventRow;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSettings;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.storecontract.OutboxUnderTest;
import org.outboxconnect.storecontract.StoreContract;
import org.outboxconnect.storecontract.TestEvent;

/** The store contract for PostgreSQL under {@code OutboxRelay}. */
class EmbeddedContractIT extends StoreContract {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @Override
  protected String bootstrapServers() {
    return PIPELINE.stack().broker().bootstrapServers();
  }

  @Override
  protected OutboxUnderTest newOutbox() throws SQLException {
    return new PostgresOutbox(
        PIPELINE.stack().postgres(), PostgresOutbox.embedded(bootstrapServers()));
  }

  /** The open transaction keeps the queries from beginning above the suspended events. */
  @Test
  @SuppressWarnings("try")
  void should_pass_a_suspended_partition_beside_an_open_writer_and_not_load_a_large_row()
      throws Exception {
    PostgresServer server = PIPELINE.stack().postgres();
    try (PostgresOutbox outbox = new PostgresOutbox(server, null);
        OutboxUnderTest.Transaction open = outbox.begin();
        StoreSession session =
            Stores.forUrl(
                    server.jdbcUrl(outbox.database),
                    server.user(),
                    server.password(),
                    "reader",
                    new StoreSettings(
                        "outbox", Duration.ofSeconds(25), false, false, 1_000_000, 1_000))
                .open()) {
      open.append(
          new TestEvent(UUID.randomUUID(), "order", "open", new byte[] {'1'}, true, Map.of()));
      outbox.run("SELECT outbox_write('order', 'suspended', 'A', '1') FROM generate_series(1, 5)");
      outbox.run("SELECT outbox_write('order', 'large', 'A', to_jsonb(repeat('x', 2000)))");
      StoreSession.Query query =
          new StoreSession.Query(
              IntStream.range(0, 64).boxed().collect(Collectors.toSet()),
              List.of(),
              5,
              List.of(),
              Map.of(),
              List.of(),
              event -> "suspended".equals(event.aggregateId()));

      assertThat(session.read(query).orElseThrow().rows()).isEmpty();
      assertThat(session.read(query).orElseThrow().rows())
          .singleElement()
          .matches(EventRow::isTooLarge);
    }
  }
}
