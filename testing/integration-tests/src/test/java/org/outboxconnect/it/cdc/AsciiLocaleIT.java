package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.stack.EmbeddedStackBuilder;

/** Every write mode gives the same record, although the worker's default charset is US-ASCII. */
@Tag("extended")
class AsciiLocaleIT {

  private static final List<String> PAYLOADS =
      List.of(
          "{\"total\":1.10,\"big\":9007199254740993,\"huge\":1e40,\"a\":[],\"n\":null}",
          "{\"ä\":\"ä€😀 \\\"q\\\" \\\\ \\u0001\\t\\u2028\",\"x\":[[1,2.5,{\"payload\":{\"id\":null}}]]}",
          "\"nur Text 日本\"",
          "null");
  private static final String HEADERS =
      "{\"Größe\":\"ä€😀 \\\"\",\"n\":7,\"list\":[1,\"a\"],\"map\":{\"ä\":1.10},\"z\":null}";
  private static final String KEY = "Bestellung \"1\" \\ ä€😀\t";

  @RegisterExtension
  static final CdcPipeline PIPELINE = new CdcPipeline(AsciiLocaleIT::inAsciiLocale);

  /** The JVM heeds the locale only if it is asked to. */
  private static EmbeddedStackBuilder inAsciiLocale(EmbeddedStackBuilder stack) {
    return stack
        .environment("LANG", "C")
        .environment("LC_ALL", "C")
        .environment("JAVA_TOOL_OPTIONS", "-Dfile.encoding=COMPAT");
  }

  @Test
  void should_give_the_same_bytes_in_every_mode_and_ignore_messages() throws Exception {
    PIPELINE.create(PIPELINE.packagedConnector("outbox-cdc.json"));
    PIPELINE.run("SELECT pg_logical_emit_message(true, 'outbox.sales.outbox', 'not an event')");

    List<String> written = relayed("write");

    assertThat(relayed("append")).isEqualTo(written);
    assertThat(written)
        .allSatisfy(record ->
            assertThat(record).startsWith(KEY).contains("Größe=ä€😀 \"", "map={\"ä\": 1.10}"));
    assertThat(written.get(2)).contains("nur Text 日本");
    PIPELINE.awaitSettled();
    assertThat(PIPELINE.texts("SELECT DISTINCT aggregate_type FROM outbox")).containsOnly("append");
    assertThat(PIPELINE.texts("SELECT event_id FROM outbox_held")).isEmpty();
  }

  private static List<String> relayed(String mode) throws SQLException {
    new BatchWriter(PIPELINE)
        .write(
            "outbox_" + mode,
            mode,
            PAYLOADS.stream()
                .map(payload -> new BatchWriter.Event(null, KEY, payload, HEADERS))
                .toList());
    try (TopicReader reader = PIPELINE.reader(mode + ".events")) {
      return reader.await(PAYLOADS.size()).stream()
          .map(record ->
              TopicReader.key(record) + TopicReader.value(record) + TopicReader.content(record))
          .toList();
    }
  }
}
