package org.outboxconnect.monitor.internal.canary;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.Consumer;
import org.outboxconnect.diagnosis.Consumer.Manner;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.observe.ServerPoller;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.status.CanaryStatus;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;
import org.outboxconnect.monitor.internal.config.CanaryConfig;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/** A relay that confirms what it never sends: to the slot nothing waits, in Kafka nothing comes. */
@Tag("extended")
class SkippingConsumerIT {

  private static final Duration GENEROUS = Duration.ofSeconds(60);

  @Test
  void should_wait_for_the_canary_in_kafka_though_its_consumer_has_confirmed_it() throws Exception {
    try (WorkFolder work = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().start(work);
        KafkaBroker broker = KafkaBroker.start(work)) {
      Sql.run(
          server, Sql.OUTBOX, "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
      broker.createTopic("outbox.message", 1);
      ServerAccess access = new ServerAccess(server.jdbcUrl(), server.user(), server::password);
      try (ServerPoller poller = new ServerPoller(access, List.of(), InstantSource.system());
          SlotCanary canary =
              SlotCanary.of("orders", config(work, broker), poller::emit, InstantSource.system());
          Consumer skipping = Consumer.of(server, Manner.CONFIRMS)) {
        Wait.require(
            "the topic to be read",
            GENEROUS,
            () -> canary.statuses().get(0).arrivalWaiting() != null);
        Wait.require("the confirmation", GENEROUS, () -> look(canary, poller) != null);

        CanaryStatus skipped = canary.statuses().get(0);
        assertThat(skipped.confirmedAfter()).isNotNull();
        assertThat(skipped.waiting()).as("what the slot shows").isZero();
        assertThat(skipped.arrivalWaiting()).as("what Kafka shows").isPositive();
        assertThat(skipped.arrivedAfter()).isNull();
        assertThat(skipping.failure()).isNull();
        skipping.leave(server);
      }
    }
  }

  private static CanaryConfig config(WorkFolder work, KafkaBroker broker) throws Exception {
    Path properties =
        Files.writeString(
            work.path().resolve("consumer.properties"),
            "bootstrap.servers=%s\n".formatted(broker.bootstrapServers()));
    return new CanaryConfig(
        Duration.ofDays(1),
        Set.of("outbox"),
        "outbox-canary",
        new CanaryConfig.Kafka(properties, "outbox.message"));
  }

  private static Duration look(SlotCanary canary, ServerPoller poller) {
    ServerSample sample = poller.poll(new ServerHistory()).value().orElseThrow();
    canary.after(sample);
    return canary.statuses().get(0).confirmedAfter();
  }
}
