package org.outboxconnect.bench.polling;

import com.mongodb.ReadConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Sorts;
import com.mongodb.client.model.Updates;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.StringSerializer;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.outboxconnect.bench.event.BenchEvent;
import org.outboxconnect.bench.pairing.Benchmark;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Ratio;
import org.outboxconnect.bench.pairing.Ratio.Better;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.relay.DrainClock;
import org.outboxconnect.bench.relay.TopicReader;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.mongodb.MongoOutbox;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.document.MongoServer;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.WorkFolder;

/**
 * The embedded relay on MongoDB, against a find-send-update loop, and its latency when only the
 * change stream wakes it.
 */
@SuppressWarnings("try") // relays work in the background
public final class MongoBenchmark implements Benchmark {

  private static final Figure RELAY = Figure.of(Side.OURS, "mongodb_events_per_s", "events_per_s");
  private static final Figure LOOP =
      Figure.of(Side.STOCK, "mongodb_batch_loop_events_per_s", "events_per_s");
  private static final Figure LATENCY = Figure.of(Side.OURS, "mongodb_p50_ms", "ms");
  private static final int LATENCY_EVENTS = 200;

  private final int backlog;
  private final WorkFolder folder = WorkFolder.create();
  private final MongoServer server = MongoServer.start(1, "--wiredTigerCacheSizeGB", "2");
  private final MongoClient client = MongoClients.create(server.url("admin") + "&w=majority");
  private final KafkaBroker broker =
      KafkaBroker.builder().fullSpeed(true).heapMegabytes(1024).start(folder);
  private int runs;

  /** Starts the servers. */
  public MongoBenchmark(int backlog) {
    this.backlog = backlog;
  }

  @Override
  public List<Line> report() {
    return List.of(
        Ratio.of("mongodb_vs_batch_loop", RELAY, LOOP, Better.HIGHER).withBar(0.8),
        LATENCY,
        RELAY,
        LOOP);
  }

  /** Each run has its own database and aggregate type, of the same name. */
  @Override
  public Map<String, Double> run(Side side, int round) throws Exception {
    String name = "run_" + ++runs;
    MongoOutbox outbox = MongoOutbox.of(client, name);
    outbox.install();
    broker.createTopic(name + ".events", 1);
    for (int from = 0; from < backlog; from += 10_000) {
      write(outbox, BenchEvent.range(name, from, Math.min(10_000, backlog - from)));
    }
    client.getDatabase("admin").runCommand(new Document("fsync", 1));
    DrainClock clock = new DrainClock();
    try (TopicReader reader = new TopicReader(broker.bootstrapServers(), name + ".events", 1);
        AutoCloseable draining = side == Side.OURS ? relay(name).start() : startLoop(name)) {
      reader.readUntil(backlog, Duration.ofMinutes(10), clock);
    }
    Map<String, Double> values =
        side == Side.OURS
            ? Map.of(
                RELAY.key(), clock.eventsPerSecond(), LATENCY.key(), medianLatency(name, outbox))
            : Map.of(LOOP.key(), clock.eventsPerSecond());
    client.getDatabase(name).drop();
    return values;
  }

  private void write(MongoOutbox outbox, List<BenchEvent> events) {
    try (ClientSession session = client.startSession()) {
      session.startTransaction();
      outbox.appendAll(
          session,
          events.stream()
              .map(event ->
                  OutboxEvent.of(
                      event.aggregateType(),
                      event.aggregateId(),
                      BenchEvent.EVENT_TYPE,
                      event.payload()))
              .toList());
      session.commitTransaction();
    }
  }

  private OutboxRelay.Builder relay(String database) {
    return OutboxRelay.builder()
        .url(server.url(database), null, null)
        .kafka(Map.of("bootstrap.servers", broker.bootstrapServers()));
  }

  /** From the start of a transaction to the consumer, for one event at a time. */
  private double medianLatency(String database, MongoOutbox outbox) throws Exception {
    String type = database + "_single";
    broker.createTopic(type + ".events", 1);
    long[] nanos = new long[LATENCY_EVENTS];
    try (TopicReader reader = new TopicReader(broker.bootstrapServers(), type + ".events", 1);
        OutboxRelay relay = relay(database).setting("poll.interval.ms", "5000").start()) {
      for (int event = 0; event < LATENCY_EVENTS; event++) {
        long start = System.nanoTime();
        write(outbox, BenchEvent.range(type, event, 1));
        reader.readUntil(event + 1, Duration.ofMinutes(1), new DrainClock());
        nanos[event] = System.nanoTime() - start;
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(30));
      }
    }
    Arrays.sort(nanos);
    return nanos[LATENCY_EVENTS / 2] / 1e6;
  }

  private AutoCloseable startLoop(String database) {
    FutureTask<Long> loop =
        new FutureTask<>(() ->
            drain(
                client
                    .getDatabase(database)
                    .getCollection("outbox")
                    .withReadConcern(ReadConcern.MAJORITY),
                database + ".events"));
    new Thread(loop, "batch-loop").start();
    return loop::get;
  }

  /**
   * With the relay's indexes, batch sizes and durability. It marks in a transaction, which is
   * faster.
   */
  private long drain(MongoCollection<Document> outbox, String topic) throws Exception {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", broker.bootstrapServers(), "linger.ms", 0, "batch.size", 131_072);
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (long events = 0; ; ) {
        List<String> ids = new ArrayList<>();
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (Document event :
            outbox
                .find(Filters.gte("pending", 0))
                .sort(Sorts.ascending("sequence"))
                .limit(2_000)
                .batchSize(2_000)) {
          ids.add(event.getString("_id"));
          ProducerRecord<String, String> record =
              new ProducerRecord<>(
                  topic, event.getString("aggregate_id"), event.getString("payload"));
          record
              .headers()
              .add("id", event.getString("_id").getBytes(StandardCharsets.UTF_8))
              .add("eventType", event.getString("event_type").getBytes(StandardCharsets.UTF_8));
          sent.add(producer.send(record));
        }
        if (sent.isEmpty()) {
          return events;
        }
        for (Future<RecordMetadata> one : sent) {
          one.get();
        }
        Instant now = Instant.now();
        Bson mark =
            Updates.combine(
                Updates.unset("pending"),
                Updates.set("published_at", now),
                Updates.set("expires_at", now.plus(Duration.ofDays(7))));
        try (ClientSession session = client.startSession()) {
          events +=
              session
                  .withTransaction(() -> outbox.updateMany(session, Filters.in("_id", ids), mark))
                  .getModifiedCount();
        }
      }
    }
  }

  @Override
  public void close() {
    client.close();
    broker.close();
    server.close();
    folder.close();
  }
}
