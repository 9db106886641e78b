package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import javax.management.JMException;
import javax.management.ObjectName;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.stack.process.Wait;

/** All other tests of the CDC task run on the fast path. */
@Tag("extended")
class FastPathIT {

  private static final long MESSAGE_BYTES = 150_000_000;
  static final String LARGE_MESSAGE =
      "SELECT pg_logical_emit_message(true, 'other', repeat('x', %d))".formatted(MESSAGE_BYTES);

  @AutoClose private final CdcDatabase database;

  FastPathIT() throws Exception {
    database = new CdcDatabase();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void should_deliver_and_confirm_on_either_path(boolean fast) throws Exception {
    try (DrivenCdcTask task =
        new DrivenCdcTask(database.settings(CdcConfig.FAST_PATH, String.valueOf(fast)))) {
      database.awaitStreaming(task);
      database.write("outbox_write", 1, 1000);
      String end = database.texts("SELECT pg_current_wal_lsn()").get(0);

      assertThat(task.await(1000)).isEqualTo(range(1, 1000));
      SourceRecord streamed =
          database.awaitStreamed(task, "SELECT outbox_write('order', 'a', 'Placed', '0')");
      Struct source = ((Struct) streamed.value()).getStruct("source");
      assertThat(source.schema().field("ts_usec") != null).isEqualTo(fast);
      task.pollUntil(() ->
          database.has(
              "SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn >= '%s'"
                  .formatted(end)));
      Object lastEvent = metric("LastEvent");
      assertThat(lastEvent).asString().contains("lsn");
      task.pollUntil(() -> !metric("LastEvent").equals(lastEvent)); // by a heartbeat
    }
  }

  /** Connect does not poll while the producer waits for a broker. */
  @Test
  void should_stop_reading_large_events_while_nobody_polls() throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.awaitStreaming(task);
      database.run(
          "SELECT outbox_write('order', 'a', 'Placed', to_jsonb(repeat('x', 899000))) FROM generate_series(1, 80)");
      Wait.require(
          "the stream to wait for room", DrivenCdcTask.TIMEOUT, FastPathIT::isWaitingForRoom);

      assertThat((Long) metric("TotalNumberOfCreateEventsSeen"))
          .as("a few heartbeats, and three batches of at most 16 MiB")
          .isBetween(1L, 70L);
      assertThat(task.await(80)).hasSize(80);
    }
  }

  @Test
  void should_not_receive_a_large_logical_decoding_message() throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.awaitStreaming(task);
      database.run(LARGE_MESSAGE);
      database.requireLiveStream(task);
      assertNoLargeMessageWasRead();
    }
  }

  /** Debezium's streaming thread allocates a buffer for each message that it receives. */
  static void assertNoLargeMessageWasRead() {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    assertThat(Thread.getAllStackTraces().keySet())
        .filteredOn(thread -> thread.getName().endsWith("change-event-source-coordinator"))
        .extracting(thread -> threads.getThreadAllocatedBytes(thread.threadId()))
        .isNotEmpty()
        .allSatisfy(bytes -> assertThat(bytes).isBetween(1L, MESSAGE_BYTES));
  }

  private Object metric(String name) {
    String streaming =
        "debezium.postgres:type=connector-metrics,context=streaming,server="
            + database.settings().get("topic.prefix");
    try {
      return ManagementFactory.getPlatformMBeanServer()
          .getAttribute(new ObjectName(streaming), name);
    } catch (JMException e) {
      throw new IllegalStateException(e);
    }
  }

  private static boolean isWaitingForRoom() {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .anyMatch(frame -> frame.getMethodName().equals("awaitRoom"));
  }
}
