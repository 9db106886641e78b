package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/** Failures in the task, an SMT or a converter. Each event has its number as its type. */
@Tag("extended")
class ChainFailuresIT {

  private static final String CDC = "outbox-cdc.json";
  private static final String POLLING = "outbox-polling.json";
  private static final String PARKED =
      "(SELECT event_id, reason FROM outbox_held WHERE state = 'parked' UNION ALL SELECT event_id, reason FROM outbox_parked WHERE state = 'parked') AS parked";

  abstract static class OnAnyWorker {

    final CdcPipeline pipeline;
    final Parking parking;
    final String type = "t" + UUID.randomUUID();
    final String other = "t" + UUID.randomUUID();

    @TempDir Path folder;

    OnAnyWorker(CdcPipeline pipeline) {
      this.pipeline = pipeline;
      this.parking = new Parking(pipeline);
    }

    @BeforeEach
    void removeRelays() throws SQLException {
      new TopicFaults(pipeline);
    }

    @ParameterizedTest
    @ValueSource(strings = {CDC, POLLING})
    void should_park_the_event_for_which_an_smt_throws_and_resume_after_its_outage(String preset)
        throws Exception {
      write(type, "'a'", 1, 1, "valid");
      write(type, "'a'", 2, 2, "rejected");
      write(type, "'a'", 3, 3, "valid");
      write(type, "'b'", 4, 4, "valid");
      pipeline.rest().create(withSmt(preset));
      awaitParked("NumberFormatException");
      assertThat(delivered(type, 2)).containsExactly(1, 4);

      Files.createFile(folder.resolve("outage"));
      write(type, "'b'", 5, 6, "valid");
      write(other, "'b'", 7, 7, "valid");
      awaitParked("NumberFormatException", "RetriableException", "RetriableException");
      Files.delete(folder.resolve("outage"));

      assertThat(delivered(other, 1)).containsExactly(7);
      assertThat(delivered(type, 3)).startsWith(1, 4, 5);
      parking.await("count(*) = 1 FROM " + PARKED);
      pipeline.run("SELECT outbox_discard(array_agg(event_id)) FROM " + PARKED);
      assertThat(delivered(type, 5)).containsSubsequence(1, 3).containsSubsequence(4, 5, 6);
    }

    /** The retries take longer than a stall. */
    @ParameterizedTest
    @ValueSource(strings = {CDC, POLLING})
    void should_park_an_event_that_outlasts_the_retries_of_connect(String preset) throws Exception {
      write(type, "'a'", 1, 1, "slow");
      write(type, "'a'", 2, 2, "valid");
      write(type, "'b'", 3, 3, "valid");
      pipeline.rest().create(withSmt(preset).with("errors.retry.timeout", "26000"));

      awaitParked("RetriableException");
      assertThat(delivered(type, 1)).containsExactly(3);
      parking.await("publish_errors > 0 AND publish_error !~ 'brokers' FROM outbox_registry");
    }

    ConnectorFile connector(String preset) {
      ConnectorFile packaged =
          preset.equals(CDC)
              ? parking.connector(CDC)
              : pipeline.packagedConnector(preset).with("park.attempts", "1");
      return packaged.with("topic.creation.default.partitions", "1");
    }

    ConnectorFile withSmt(String preset) {
      return connector(preset)
          .with("transforms", preset.equals(CDC) ? "guard,headers,outbox,own" : "own")
          .with("transforms.own.type", FailingSmt.class.getName())
          .with("transforms.own.outage", folder.resolve("outage").toString());
    }

    void write(String ofType, String aggregate, int first, int last, String field)
        throws SQLException {
      pipeline.run(
          "SELECT outbox_append('%s', %s, n::text, '{\"%s\": 1}'::jsonb) FROM generate_series(%d, %d) AS n"
              .formatted(ofType, aggregate, field, first, last));
    }

    void awaitParked(String... reasons) throws SQLException {
      parking.await("count(*) >= %d FROM %s".formatted(reasons.length, PARKED));
      assertThat(pipeline.texts("SELECT reason FROM " + PARKED)).containsExactlyInAnyOrder(reasons);
    }

    /** In the order of their first delivery. */
    List<Integer> delivered(String ofType, int count) {
      try (TopicReader reader = pipeline.reader(ofType + ".events")) {
        List<Integer> numbers = List.of();
        for (int records = count; numbers.size() < count; records++) {
          numbers =
              reader.await(records).stream()
                  .map(record -> Integer.valueOf(TopicReader.header(record, "eventType")))
                  .distinct()
                  .toList();
        }
        return numbers;
      }
    }
  }

  /** It drops a record after a {@code RetriableException}, and reports that only at the commit. */
  @Nested
  class On_Connect_3_with_exactly_once extends OnAnyWorker {

    @RegisterExtension
    static final CdcPipeline PIPELINE =
        new CdcPipeline(stack ->
            stack
                .connectVersion("3.9")
                .pluginFolder(FailingSmt.pluginFolder())
                .workerSetting("exactly.once.source.support", "enabled"));

    On_Connect_3_with_exactly_once() {
      super(PIPELINE);
    }
  }

  @Nested
  class On_the_current_worker extends OnAnyWorker {

    @RegisterExtension
    static final CdcPipeline PIPELINE =
        new CdcPipeline(stack ->
            stack
                .pluginDiscovery("hybrid_warn")
                .pluginFolder(FailingSmt.pluginFolder())
                .pluginFolder(Path.of("target", "converters").toAbsolutePath()));

    On_the_current_worker() {
      super(PIPELINE);
    }

    @Test
    void should_park_an_event_whose_schema_the_registry_rejects_and_then_hold_its_topic()
        throws Exception {
      try (MockRegistry registry = new MockRegistry()) {
        write(type, "'a'", 1, 1, "rejected");
        pipeline
            .rest()
            .create(
                registry
                    .withAvro(connector(CDC))
                    .with("transforms.outbox.table.expand.json.payload", "true"));
        awaitParked("RuleViolationException");
        write(type, "'a'", 2, 2, "valid");
        write(type, "'b'", 3, 3, "valid");
        assertThat(delivered(type, 1)).containsExactly(3);

        long starts = parking.taskStarts();
        write(type, "n::text", 4, 300, "rejected");
        write(other, "'a'", 1, 1, "valid");
        assertThat(delivered(other, 1)).containsExactly(1);
        parking.await("EXISTS (SELECT FROM outbox_held WHERE holds_topic)");
        parking.awaitConfirmation();
        awaitParked("RuleViolationException", "RuleViolationException");
        assertThat(parking.taskStarts() - starts).isLessThanOrEqualTo(4);

        registry.checksCompatibility = false;
        assertThat(delivered(type, 300)).containsSubsequence(3, 1, 2);
      }
    }

    @ParameterizedTest
    @ValueSource(strings = {CDC, POLLING})
    void should_resume_in_order_after_the_registry_was_unreachable(String preset) throws Exception {
      try (MockRegistry registry = new MockRegistry()) {
        registry.dropsConnections = true;
        write(type, "'a'", 1, 50, "valid");
        write(other, "'a'", 1, 50, "valid");
        pipeline.rest().create(registry.withAvro(connector(preset)));
        Wait.require("retries", GENEROUS, () -> registry.failures.get() >= 10);
        registry.dropsConnections = false;

        assertThat(delivered(type, 50)).isSorted();
        assertThat(delivered(other, 50)).isSorted();
      }
    }

    @Test
    void should_keep_a_held_event_that_connect_drops_when_it_cancels_the_task() throws Exception {
      ConnectorFile retrying = withSmt(CDC).with("errors.retry.timeout", "-1");
      pipeline.create(retrying.with("transforms.guard.aggregate.types", other));
      write(type, "'a'", 1, 1, "valid");
      awaitParked("aggregate-type-not-listed");
      parking.awaitConfirmation();
      pipeline.reconfigure(retrying);
      Path outage = Files.createDirectory(folder.resolve("outage"));
      pipeline.run("SELECT outbox_release()");
      Wait.require("the SMT to hang", GENEROUS, () -> Files.exists(outage.resolve("hanging")));

      pipeline.stopTasks(CdcPipeline.CONNECTOR);
      Files.move(outage, folder.resolve("over"));
      pipeline.reconfigure(retrying);

      assertThat(delivered(type, 1)).containsExactly(1);
    }

    @ParameterizedTest
    @CsvSource({"fatal, NoClassDefFoundError", "slow, RetriableException"})
    void should_park_a_polled_event_whose_failure_looks_like_an_outage(String field, String reason)
        throws Exception {
      write(type, "'a'", 1, 1, field);
      write(type, "'a'", 2, 2, "valid");
      write(type, "'b'", 3, 3, "valid");
      pipeline.rest().create(withSmt(POLLING));

      awaitParked(reason);
      assertThat(delivered(type, 1)).containsExactly(3);
    }

    @Test
    void should_retry_a_polled_event_that_fails_only_briefly() throws Exception {
      pipeline.create(withSmt(POLLING).with("park.attempts", "2"));
      write(type, "'a'", 1, 1, "valid");
      assertThat(delivered(type, 1)).containsExactly(1);
      write(type, "'a'", 2, 2, "flaky");

      parking.await("publish_errors > 0 FROM outbox_registry");
      assertThat(delivered(type, 2)).containsExactly(1, 2);
    }

    @Test
    void should_suspend_a_polled_topic_instead_of_parking_all_its_events() throws Exception {
      pipeline.create(withSmt(POLLING));
      write(other, "'a'", 1, 1, "valid");
      assertThat(delivered(other, 1)).containsExactly(1);
      write(type, "n::text", 1, 11_000, "rejected");
      write(other, "'a'", 2, 2, "valid");

      assertThat(delivered(other, 2)).containsExactly(1, 2);
      assertThat(parking.holds("count(*) BETWEEN 100 AND 500 FROM " + PARKED)).isTrue();
    }

    @Test
    void should_release_an_event_with_a_column_that_was_published_later() throws Exception {
      pipeline.create(connector(CDC).with("transforms.guard.aggregate.types", other));
      write(type, "'a'", 1, 1, "valid");
      awaitParked("aggregate-type-not-listed");
      parking.awaitConfirmation();
      ConnectorFile timed =
          connector(CDC)
              .with("transforms.guard.created.at.header", "true")
              .with("transforms.headers.created.at.header", "true");
      String refusal = catchThrowable(() -> pipeline.rest().put(timed)).getMessage();
      pipeline.run(refusal.substring(refusal.indexOf("BEGIN;"), refusal.indexOf("COMMIT") + 6));
      pipeline.reconfigure(timed);

      pipeline.run("SELECT outbox_release()");
      assertThat(delivered(type, 1)).containsExactly(1);
    }
  }
}
