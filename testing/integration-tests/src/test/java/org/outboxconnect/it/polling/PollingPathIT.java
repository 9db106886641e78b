package org.outboxconnect.it.polling;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.process.Wait;

/** The packaged file of the polling relay, end to end. */
@TestMethodOrder(MethodOrderer.MethodName.class)
class PollingPathIT {

  private static final String FILE = "outbox-polling.json";
  private static final int EVENTS = 5_000;

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline().inOwnSchema();

  @BeforeAll
  static void createConnector() throws Exception {
    PIPELINE.run("GRANT outbox_poller TO " + CdcPipeline.RELAY);
    PIPELINE.create(PIPELINE.packagedConnector(FILE));
  }

  @Test
  void should_deliver_everything_in_order_and_mark_it() throws Exception {
    PIPELINE.run(
        "SELECT outbox_append(ARRAY[NULL::uuid], '{Many}', ARRAY[(n %% 7)::text], '{Made}', ARRAY[n::text], '{NULL}') FROM generate_series(1, %d) AS n"
            .formatted(EVENTS));

    try (TopicReader reader = PIPELINE.reader("Many.events")) {
      List<ConsumerRecord<byte[], byte[]>> records = reader.await(EVENTS);
      assertThat(records).hasSize(EVENTS);
      for (int aggregate = 0; aggregate < 7; aggregate++) {
        int one = aggregate;
        assertThat(records)
            .filteredOn(record -> TopicReader.key(record).equals(Integer.toString(one)))
            .extracting(TopicReader::value)
            .containsExactlyElementsOf(
                IntStream.rangeClosed(1, EVENTS)
                    .filter(n -> n % 7 == one)
                    .mapToObj(Integer::toString)
                    .toList());
      }
    }
    Wait.require(
        "all rows to be marked",
        CdcPipeline.GENEROUS,
        () -> PIPELINE.texts("SELECT id FROM outbox WHERE published_at IS NULL").isEmpty());
  }

  @Test
  @Tag("extended")
  void should_look_in_our_own_schema_only_for_the_only_installation() throws Exception {
    PIPELINE.rest().stop("outbox-polling");
    PIPELINE.run("CREATE SCHEMA neighbour CREATE TABLE outbox_registry ()");
    try {
      assertThatThrownBy(
              () -> PIPELINE.rest().create(PIPELINE.packagedConnector(FILE).named("second")))
          .hasMessageContaining("The table does not exist");
    } finally {
      PIPELINE.run("DROP SCHEMA neighbour CASCADE");
      PIPELINE.rest().resume("outbox-polling");
    }
  }

  /** Runs last, because it deletes the connector. */
  @Test
  void should_put_the_same_bytes_on_the_topic_as_cdc_on_both_hosts() throws Exception {
    String append =
        """
        SELECT outbox_append(ARRAY['0199f000-0000-7000-8000-000000000001'::uuid], '{Both}', ARRAY['ä "1"'],
          ARRAY['Größe "geändert"'], ARRAY['{"t":"ä€😀 \\"q\\"","total":1.10,"large":9007199254740993,"a":[],"n":null}'],
          ARRAY['{"traceparent":"00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01","tracestate":"v=1","schemaVersion":"007","größe":"€","n":1.50}'])
        """;
    PIPELINE.run(append);

    try (TopicReader reader = PIPELINE.reader("Both.events")) {
      ConsumerRecord<byte[], byte[]> polled = reader.await(1).get(0);
      assertThat(bytes(polled)).hasSizeGreaterThan(15);
      assertThat(TopicReader.value(polled)).contains("9007199254740993");
      PIPELINE.awaitSettled();

      PIPELINE.rest().delete("outbox-polling");
      Wait.require(
          "the connector to end",
          CdcPipeline.GENEROUS,
          () -> PIPELINE.texts("SELECT 1 FROM pg_locks WHERE locktype = 'advisory'").isEmpty());
      PIPELINE.run("UPDATE outbox SET published_at = NULL WHERE aggregate_type = 'Both'");
      try (OutboxRelay embedded = PIPELINE.embeddedRelay().start()) {
        reader.await(2);
        assertThat(embedded.health().isRunning()).isTrue();
      }

      PIPELINE.removeRelay();
      PIPELINE.createSlot();
      PIPELINE.createConnector();
      PIPELINE.run(append);
      assertThat(reader.await(3))
          .hasSize(3)
          .allSatisfy(record -> {
            assertThat(bytes(record)).isEqualTo(bytes(polled));
            assertThat(record.partition()).isEqualTo(polled.partition());
          });
    }
  }

  /** Key, value and headers, in the order of the wire. */
  private static List<String> bytes(ConsumerRecord<byte[], byte[]> record) {
    Stream<byte[]> headers =
        StreamSupport.stream(record.headers().spliterator(), false)
            .flatMap(
                header -> Stream.of(header.key().getBytes(StandardCharsets.UTF_8), header.value()));
    return Stream.concat(Stream.of(record.key(), record.value()), headers)
        .map(Arrays::toString)
        .toList();
  }
}
