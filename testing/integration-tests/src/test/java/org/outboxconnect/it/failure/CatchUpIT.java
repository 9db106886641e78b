package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.process.Wait;

/**
 * An outage of five minutes, or {@code -Doutage.minutes}, beside writers at half of the relay's
 * drain rate. A quota sets that rate, so that it does not depend on the cores that the writers use.
 */
@Tag("soak")
class CatchUpIT {

  private static final Duration OUTAGE = Duration.ofMinutes(Long.getLong("outage.minutes", 5));
  private static final String TOPIC = "CatchUp.events";
  private static final int BATCH = 50;
  private static final int BACKLOG = 60_000;

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  private final AtomicLong written = new AtomicLong();
  private volatile boolean isWriting = true;

  @Test
  void should_catch_up_and_delete_every_row() throws Exception {
    PIPELINE.stack().broker().createTopic(TOPIC, 1);
    limitProducer(150_000);
    PIPELINE.reconfigure(PIPELINE.packagedConnector());
    try (EndOffsets topic = EndOffsets.of(PIPELINE, List.of(TOPIC))) {
      double drainRate = measureDrainRate(topic);
      CompletableFuture<Void> writer =
          CompletableFuture.runAsync(
              () -> write(drainRate / 2, Long.MAX_VALUE), work -> new Thread(work).start());
      try {
        PIPELINE.stopConnector();
        long end = written.get() + (long) (drainRate / 2 * OUTAGE.toSeconds());
        Wait.require("the outage to end", OUTAGE.multipliedBy(2), () -> written.get() >= end);
        long backlog = Long.parseLong(PIPELINE.texts("SELECT count(*) FROM outbox").get(0));
        assertThat(backlog).isPositive();

        long start = System.nanoTime();
        PIPELINE.rest().resume(CdcPipeline.CONNECTOR);
        Wait.require(
            "the relay to catch up",
            OUTAGE.multipliedBy(2).plus(GENEROUS),
            () ->
                PIPELINE
                    .watch("SELECT 1 FROM outbox WHERE created_at < now() - interval '10s' LIMIT 1")
                    .isEmpty());
        System.out.printf(
            "[outage] drain %.0f events/s, %d rows, caught up after %d s%n",
            drainRate, backlog, Duration.ofNanos(System.nanoTime() - start).toSeconds());
      } finally {
        isWriting = false;
        writer.join();
      }
      Wait.require("every event", GENEROUS, () -> topic.sum() >= written.get());
      PIPELINE.awaitEmpty("outbox");
      assertThat(PIPELINE.possibleGap()).isEmpty();
    }
  }

  /** The first half uses up the quota's burst. */
  private double measureDrainRate(EndOffsets topic) {
    write(Double.MAX_VALUE, BACKLOG);
    Wait.require("half of the backlog", GENEROUS, () -> topic.sum() >= BACKLOG / 2);
    long before = topic.sum();
    long start = System.nanoTime();
    Wait.require("the backlog", GENEROUS, () -> topic.sum() >= BACKLOG);
    return (BACKLOG - before) / ((System.nanoTime() - start) / 1e9);
  }

  private void write(double perSecond, long total) {
    String call =
        """
        SELECT outbox_write(array_fill(NULL::uuid, size), array_fill('CatchUp'::text, size), array_fill('a'::text, size), array_fill('Made'::text, size),
          ARRAY(SELECT to_json(md5(random()::text) || md5(random()::text))::text FROM generate_series(1, size[1])), array_fill(NULL::text, size))
        FROM (SELECT ARRAY[%d]) AS batch (size)\
        """
            .formatted(BATCH);
    try (Connection service = PIPELINE.service();
        Statement statement = service.createStatement()) {
      for (long due = System.nanoTime(); isWriting && written.get() < total; ) {
        statement.execute(call);
        service.commit();
        written.addAndGet(BATCH);
        due += (long) (BATCH / perSecond * 1e9);
        LockSupport.parkNanos(due - System.nanoTime());
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private static void limitProducer(double bytesPerSecond) throws Exception {
    ClientQuotaEntity producer =
        new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, "connector-producer-outbox-0"));
    var rate = List.of(new ClientQuotaAlteration.Op("producer_byte_rate", bytesPerSecond));
    try (Admin admin =
        Admin.create(Map.of("bootstrap.servers", PIPELINE.stack().broker().bootstrapServers()))) {
      admin.alterClientQuotas(List.of(new ClientQuotaAlteration(producer, rate))).all().get();
    }
  }
}
