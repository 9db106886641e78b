package org.outboxconnect.monitor.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.diagnosis.Look;
import org.outboxconnect.diagnosis.TestClock;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.OutboxStatistics;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.StandaloneTable;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;
import org.outboxconnect.monitor.internal.config.Arguments;
import org.outboxconnect.monitor.internal.config.ConfigLoader;
import org.outboxconnect.monitor.internal.config.MonitorConfig;
import org.outboxconnect.stack.process.Wait;

/** Connectors that the configuration does not list, or lists without a slot. */
class DiscoveryTest {

  private static final Duration GENEROUS = Duration.ofSeconds(20);
  private static final String CDC = "org.outboxconnect.connect.OutboxCdcSource";
  private static final String POLLING = "org.outboxconnect.connect.PollingOutboxSource";
  private static final String UNIDENTIFIED = "(unidentified)";

  private final Map<String, String> configs = new TreeMap<>();
  private final TestClock clock = new TestClock();
  private OddWorker worker;
  private ConnectClusters clusters;

  @BeforeEach
  void start() throws IOException {
    worker = new OddWorker();
  }

  @AfterEach
  void close() {
    clusters.close();
    worker.close();
  }

  /** Adds a connector whose task has failed. */
  private void deploy(String name, String type, String host, String database) {
    String config =
        "{\"connector.class\":\"%s\",\"database.hostname\":\"%s\",\"database.dbname\":\"%s\"}"
            .formatted(type, host, database);
    deploy(name, config);
  }

  /** Adds the connector of a one-table setup, whose placeholders hide its database. */
  private void deployOneTable(String name, long offset) {
    deploy(
        name,
        """
        {"connector.class": "PostgresConnector", "slot.name": "outbox", "topic.prefix": "outbox",
         "database.hostname": "${env:HOST}", "database.dbname": "${env:NAME}",
         "heartbeat.action.query": "SELECT pg_logical_emit_message(true, 'outbox-heartbeat', '')"}
        """);
    worker.answer(
        "/connectors/" + name + "/offsets",
        200,
        "{\"offsets\":[{\"partition\":{\"server\":\"outbox\"},\"offset\":{\"lsn_commit\":%d}}]}"
            .formatted(offset));
  }

  /** A one-table setup whose slot has confirmed LSN 1000, with the end of WAL at 2000. */
  private static ServerSample oneTableSample() {
    Look look = new Look();
    look.confirmed = 1_000L;
    look.head = 2_000;
    ServerSample seen = look.sample();
    StandaloneTable table =
        new StandaloneTable(
            "app",
            "public",
            "outbox",
            new OutboxStatistics(0, 0, 0, 0),
            List.of(),
            Set.of(),
            false,
            Reading.known(WaitingRows.NONE));
    return new ServerSample(
        seen.takenAt(),
        seen.postgres(),
        seen.slots(),
        seen.around(),
        List.of(),
        Map.of(),
        seen.discovery().with(List.of(table), Set.of(), false));
  }

  private void deploy(String name, String config) {
    configs.put(name, "\"%s\":{\"info\":{\"config\":%s}}".formatted(name, config));
    worker.answer("/connectors", 200, "{" + String.join(",", configs.values()) + "}");
    worker.answer("/connectors/" + name + "/config", 200, config);
    worker.answer("/connectors/" + name + "/tasks/0/restart", 204, "");
    worker.answer(
        "/connectors/" + name + "/status",
        200,
        "{\"connector\":{\"state\":\"RUNNING\"},\"tasks\":[{\"id\":0,\"state\":\"FAILED\"}]}");
  }

  private SlotConnectors watch(String... names) {
    MonitorConfig config =
        ConfigLoader.load(
            null,
            Map.of("OUTBOX_MONITOR_CONNECT_CLUSTERS_0_RESTART_FAILED_TASKS_ATTEMPTS", "1"),
            new Arguments(
                "postgres://me@db/orders", List.of(worker.url().toString()), List.of(names)),
            false);
    clusters = ConnectClusters.of(config.connectClusters(), GENEROUS, clock);
    SlotConnectors connectors = clusters.of("db/orders");
    connectors.ask();
    Wait.require(
        "the first poll",
        GENEROUS,
        () ->
            clusters.statuses().stream()
                .noneMatch(
                    s -> s.sample().whyUnknown().equals(Optional.of(Reason.NOT_APPLICABLE))));
    return connectors;
  }

  private List<String> statuses() {
    return clusters.statuses().stream().map(s -> s.connector() + ":" + s.slot()).toList();
  }

  @Test
  void should_find_the_relays_of_the_database() {
    deploy("cdc", CDC, "DB", "orders");
    deploy("polling", POLLING, "db", "orders");
    deploy("other-database", CDC, "${env:HOST}", "billing");
    deploy("other-host", CDC, "staging", "orders");
    deploy("sink", "JdbcSinkConnector", "db", "orders");

    assertThat(watch().read()).containsOnlyKeys("outbox");
    assertThat(statuses()).containsExactly("cdc:outbox", "polling:null");
  }

  @ParameterizedTest
  @CsvSource({"${env:HOST},${env:NAME}", "db,${env:NAME}", "alias,orders", "db,billing"})
  void should_ask_for_the_name_instead_of_guessing(String host, String database) {
    deploy("only", CDC, host, database);

    assertThat(watch().read()).isEmpty();
    assertThat(statuses()).containsExactly(UNIDENTIFIED + ":null");
    assertThat(clusters.statuses().get(0).sample().toString()).contains("--connector");
  }

  @ParameterizedTest
  @CsvSource({"1000,999,first", "2001,2000,second", "999,2001,", "1000,1500,"})
  void should_identify_a_one_table_connector_if_only_its_offset_fits_the_slot(
      long first, long second, String expected) {
    deployOneTable("first", first);
    deployOneTable("second", second);
    SlotConnectors connectors = watch();

    Wait.require(
        "both offsets to be compared",
        GENEROUS,
        () -> {
          connectors.read(oneTableSample());
          return worker.requests().contains("GET /connectors/first/offsets")
              && worker.requests().contains("GET /connectors/second/offsets");
        });

    assertThat(connectors.read().values())
        .extracting(ConnectSample::connector)
        .containsExactlyElementsOf(Stream.ofNullable(expected).toList());
  }

  @Test
  void should_report_a_possible_second_connector() {
    deploy("certain", POLLING, "db", "orders");
    deploy("possible", CDC, "${env:HOST}", "orders");

    watch();

    assertThat(statuses()).containsExactly("certain:null", UNIDENTIFIED + ":null");
    assertThat(clusters.statuses().get(1).sample().toString()).contains("[possible]");
  }

  @Test
  void should_retry_a_failed_listing_at_the_next_poll() {
    worker.answer("/connectors", 401, "{}");
    SlotConnectors connectors = watch();
    assertThat(clusters.statuses().get(0).sample().isHidden()).isTrue();

    deploy("cdc", CDC, "db", "orders");

    Wait.require("the connector", GENEROUS, () -> connectors.read().containsKey("outbox"));
  }

  @Test
  void should_restart_a_polling_connector_but_none_whose_slot_is_missing_or_unknown() {
    deploy("cdc", CDC, "${env:HOST}", "${env:NAME}");
    deploy("hidden", CDC, "${env:HOST}", "${env:NAME}");
    worker.answer("/connectors/hidden/config", 403, "{}");
    deploy("polling", POLLING, "${env:HOST}", "${env:NAME}");
    SlotConnectors connectors = watch("cdc", "hidden", "polling");

    Wait.require(
        "a restart",
        GENEROUS,
        () -> {
          connectors.read();
          connectors.judged(List.of());
          clock.advance(Duration.ofMinutes(1));
          return clusters.statuses().get(2).restarts() > 0;
        });

    assertThat(statuses()).containsExactly("cdc:outbox", "hidden:null", "polling:null");
    assertThat(worker.requests())
        .filteredOn(request -> request.startsWith("POST"))
        .containsExactly("POST /connectors/polling/tasks/0/restart");
  }
}
