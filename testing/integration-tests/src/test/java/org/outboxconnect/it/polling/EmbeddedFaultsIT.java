package org.outboxconnect.it.polling;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.schema.internal.RelayInstance;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.EmbeddedStackExtension;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.JavaCommand;
import org.outboxconnect.stack.process.Wait;

/** Applications write and relay with the default timers. It prints each recovery's time. */
@Tag("extended")
@Timeout(900)
class EmbeddedFaultsIT {

  private final Map<String, ChildProcess> services = new TreeMap<>();
  private EmbeddedStack stack;
  private PostgresOutbox outbox;

  @Nested
  class With_two_applications {

    @RegisterExtension static final EmbeddedStackExtension SERVERS = servers();

    @Test
    void should_lose_nothing_and_keep_order_after_a_kill_and_a_database_crash() throws Exception {
      startServices(SERVERS, "a", "b");

      services.get("a").kill();
      awaitOwners("a kill", "b");
      crashDatabase("b");

      assertDelivered();
      assertToolsMissTheRelays();
    }
  }

  @Nested
  @Tag("soak")
  class With_three_applications {

    @RegisterExtension static final EmbeddedStackExtension SERVERS = servers();

    @Test
    void should_lose_nothing_and_keep_order_under_kills_a_freeze_and_outages() throws Exception {
      startServices(SERVERS, "a", "b", "c");

      services.get("a").kill();
      awaitOwners("a kill", "b", "c");
      start("a");
      awaitOwners("a restart", "a", "b", "c");

      signal("b", "STOP");
      awaitOwners("SIGSTOP", "a", "c");
      signal("b", "CONT");
      awaitOwners("SIGCONT", "a", "b", "c");

      crashDatabase("a", "b", "c");

      long errors = outbox.status().publishErrors();
      stack.broker().kill();
      services.get("c").kill();
      start("c");
      Wait.require(
          "sends to fail",
          CdcPipeline.GENEROUS,
          () ->
              outbox.status().publishErrors() > errors && outbox.status().delay().toSeconds() > 32);
      stack.broker().start();
      awaitOwners("a broker outage", "a", "b", "c");

      assertDelivered();
    }
  }

  @AfterEach
  void stopServices() {
    services.values().forEach(ChildProcess::kill);
    outbox.close();
  }

  private static EmbeddedStackExtension servers() {
    return new EmbeddedStackExtension(
        EmbeddedStack.builder().withoutConnect().postgresSetting("fsync", "on"));
  }

  private void startServices(EmbeddedStackExtension servers, String... names) throws Exception {
    stack = servers.stack();
    outbox = new PostgresOutbox(stack.postgres(), null);
    outbox.run(
        "CREATE TABLE closed (); CREATE TABLE accounts AS SELECT id, 0 AS n FROM generate_series(0, %d) AS id"
            .formatted(RelayingService.ACCOUNTS - 1));
    List.of(names).forEach(this::start);
    awaitOwners("the start", names);
  }

  private void crashDatabase(String... owners) throws SQLException {
    stack.postgres().kill();
    stack.postgres().start();
    awaitOwners("a database crash", owners);
  }

  private void assertToolsMissTheRelays() throws Exception {
    services.values().forEach(ChildProcess::kill);
    outbox.run("SELECT outbox_write('account', '0', 'Counted', '0')");
    outbox.run("UPDATE outbox SET created_at = now() - interval '61 s' WHERE published_at IS NULL");
    Wait.require("the sessions to end", CdcPipeline.GENEROUS, () -> outbox.instances().isEmpty());
    // The outbox has no roles, as when the starter has installed it.
    outbox.run(
        "CREATE ROLE watcher LOGIN PASSWORD 'x' IN ROLE pg_monitor; GRANT EXECUTE ON FUNCTION outbox_read_status() TO watcher");
    assertThat(
            Tools.run(
                1,
                Tools.MONITOR,
                "check --url " + outbox.url().replaceFirst("//.*@", "//watcher:x@")))
        .contains("no relay is polling");
    assertThat(Tools.run(1, Tools.OUTBOXCTL, "doctor --url " + outbox.url()))
        .contains("no-relay", "relay-delayed", "Findings: 2.");
  }

  private void start(String name) {
    List<String> command =
        JavaCommand.of(System.getProperty("java.class.path"), RelayingService.class.getName())
            .heapMegabytes(128)
            .arguments(
                name,
                outbox.server.jdbcUrl(outbox.database),
                outbox.server.user(),
                outbox.server.password(),
                stack.broker().bootstrapServers());
    services.put(
        name,
        ChildProcess.start(
            name,
            command,
            Map.of(),
            stack.workFolder().path(),
            stack.workFolder().log("service-" + name)));
  }

  private void signal(String name, String signal) throws Exception {
    assertThat(
            new ProcessBuilder("kill", "-" + signal, Long.toString(services.get(name).pid()))
                .start()
                .waitFor())
        .isZero();
  }

  /**
   * Waits until exactly these hold all buckets, and then until events written since are published.
   */
  private void awaitOwners(String after, String... names) throws SQLException {
    long begin = System.nanoTime();
    Wait.require(
        "%s to hold all buckets after %s".formatted(List.of(names), after),
        CdcPipeline.GENEROUS,
        () -> {
          List<RelayInstance> owners = outbox.instances();
          return owners.stream()
                  .map(owner -> owner.toString().split(" ", 2)[0])
                  .toList()
                  .equals(List.of(names))
              && owners.stream().mapToInt(RelayInstance::buckets).sum() == 64;
        });
    long owned = System.nanoTime();
    long target =
        outbox.query("SELECT coalesce(max(position), 0) + 50 FROM outbox", row -> row.getLong(1));
    Wait.require(
        "delivery after " + after,
        CdcPipeline.GENEROUS,
        () ->
            outbox.query(
                "SELECT max(position) > %1$d AND NOT bool_or(published_at IS NULL AND position <= %1$d) FROM outbox"
                    .formatted(target),
                row -> row.getBoolean(1)));
    System.out.printf(
        "After %s: buckets held in %d ms, caught up in %d ms%n",
        after, (owned - begin) / 1_000_000, (System.nanoTime() - begin) / 1_000_000);
  }

  private void assertDelivered() throws SQLException {
    outbox.run("INSERT INTO closed DEFAULT VALUES");
    outbox.run("DO $$ BEGIN LOCK accounts; END $$"); // waits for the last writes
    Wait.require(
        "all events to be published",
        CdcPipeline.GENEROUS,
        () -> outbox.status().unpublished() == 0);
    Map<String, List<Integer>> expected = new HashMap<>();
    Integer[] counts =
        outbox.query(
            "SELECT array_agg(n ORDER BY id) FROM accounts",
            row -> (Integer[]) row.getArray(1).getArray());
    for (int id = 0; id < counts.length; id++) {
      expected.put(Integer.toString(id), IntStream.rangeClosed(1, counts[id]).boxed().toList());
    }
    expected.values().removeIf(List::isEmpty); // a short run misses some accounts
    try (TopicReader reader =
        new TopicReader(stack.broker().bootstrapServers(), "account.events")) {
      List<ConsumerRecord<byte[], byte[]>> records = reader.awaitFirsts(expected);
      Map<String, List<Integer>> firsts =
          records.stream()
              .map(record ->
                  Map.entry(TopicReader.key(record), Integer.valueOf(TopicReader.value(record))))
              .distinct()
              .collect(
                  Collectors.groupingBy(
                      Map.Entry::getKey,
                      Collectors.mapping(Map.Entry::getValue, Collectors.toList())));
      assertThat(firsts).isEqualTo(expected);
      System.out.printf(
          "%d events in %d records%n", Stream.of(counts).mapToInt(n -> n).sum(), records.size());
    }
  }
}
