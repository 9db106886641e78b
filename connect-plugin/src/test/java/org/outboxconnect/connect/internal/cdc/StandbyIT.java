package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.connect.source.SourceConnectorContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.connect.OutboxCdcSource;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.PostgresReaderLock;
import org.outboxconnect.connect.internal.cdc.store.ReaderLock;
import org.outboxconnect.stack.process.Wait;

/** Of two tasks, one reads, and the other takes its place. */
@Tag("ci")
class StandbyIT {

  private static final String NAMED =
      " FROM pg_stat_activity WHERE datname = current_database() AND application_name = '%s outbox'";

  @AutoClose private CdcDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
  }

  @Test
  void should_take_over_from_the_table_when_the_reader_has_lost_its_lock() throws Exception {
    try (DrivenCdcTask first = new DrivenCdcTask(settings(0));
        DrivenCdcTask second = new DrivenCdcTask(settings(1))) {
      database.write("outbox_write", 1, 2);
      assertThat(first.await(2)).isEqualTo(range(1, 2));
      first.pollUntil(() -> database.pending().isEmpty());
      second.pollUntil(() -> isNamed("outbox-standby 1"));
      assertThat(isNamed("outbox-reader 0")).isTrue();
      assertThat(second.heartbeats).isZero();

      database.run("SELECT pg_terminate_backend(pid)" + NAMED.formatted("outbox-reader 0"));
      second.pollUntil(() -> isNamed("outbox-reader 1"));
      first.pollUntil(() -> isNamed("outbox-standby 0"));
      database.write("outbox_write", 3, 4);

      assertThat(second.await(2)).isEqualTo(range(3, 4));
      assertThat(second.eventsFromTable()).isEqualTo(2);
      database.requireLiveStream(second);
      assertThat(first.payloads).isEqualTo(range(1, 2));
      assertThat(database.status("concat(problem, possible_gap)")).isEmpty();
    }
  }

  /** {@code StandbyTakeoverIT} restarts real workers. */
  @Test
  @Tag("extended")
  void should_deliver_within_two_seconds_when_the_reader_stops() throws Exception {
    try (DrivenCdcTask second = new DrivenCdcTask(settings(1))) {
      long start;
      try (DrivenCdcTask first = new DrivenCdcTask(settings(0))) {
        database.requireLiveStream(first);
        second.pollUntil(() -> isNamed("outbox-standby 1"));
        database.write("outbox_write", 1, 1);
        start = System.nanoTime();
      }
      second.pollUntil(() -> !second.payloads.isEmpty());
      Duration pause = Duration.ofNanos(System.nanoTime() - start);

      System.out.println("The pause was " + pause);
      assertThat(pause).isLessThanOrEqualTo(Duration.ofSeconds(2));
      assertThat(second.payloads).containsExactly(1);
    }
  }

  @Test
  void should_keep_only_the_other_task_out_until_a_requested_restart() throws Exception {
    CompletableFuture<Void> restart = new CompletableFuture<>();
    try (ReaderLock failed = lock(settings(0));
        ReaderLock other = lock(settings(1))) {
      assertThat(failed.acquire()).isTrue();
      assertThat(other.acquire()).isFalse();

      failed.closeAfter(restart);

      assertThat(other.acquire()).isFalse();
      for (Map<String, String> successor :
          List.of(settings(0), database.settings("task.index", "1", "task.restart.id", "7"))) {
        try (ReaderLock lock = lock(successor)) {
          assertThat(lock.acquire()).isTrue();
        }
      }
      restart.complete(null);
      Wait.require("the lock", Duration.ofSeconds(30), other::acquire);
    }
  }

  @Test
  void should_not_let_a_connector_of_the_same_name_keep_another_slot_waiting() throws Exception {
    try (ReaderLock one = lock(settings(0));
        ReaderLock other = lock(database.settings("task.index", "0", "slot.name", "other"))) {
      assertThat(one.acquire()).isTrue();
      assertThat(other.acquire()).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({"1, requested, 1", "2, requested, 2", "5, requested, 2", "2, required, 1"})
  void should_run_at_most_one_standby(int maxTasks, String exactlyOnce, int tasks) {
    OutboxCdcSource connector = new OutboxCdcSource();
    connector.initialize(new IdleContext());
    connector.start(database.settings("exactly.once.support", exactlyOnce));
    try {
      assertThat(connector.taskConfigs(maxTasks)).hasSize(tasks).doesNotHaveDuplicates();
    } finally {
      connector.stop();
    }
  }

  private static final class IdleContext implements SourceConnectorContext {
    @Override
    public OffsetStorageReader offsetStorageReader() {
      return null;
    }

    @Override
    public void requestTaskReconfiguration() {}

    @Override
    public void raiseError(Exception error) {}

    @Override
    public PluginMetrics pluginMetrics() {
      return null;
    }
  }

  private Map<String, String> settings(int task) {
    return database.settings("task.index", Integer.toString(task));
  }

  private static ReaderLock lock(Map<String, String> settings) {
    return new PostgresReaderLock(new CdcConfig(settings));
  }

  private boolean isNamed(String name) throws SQLException {
    return database.has("SELECT 1" + NAMED.formatted(name));
  }
}
