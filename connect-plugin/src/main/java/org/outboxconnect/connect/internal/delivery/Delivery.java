package org.outboxconnect.connect.internal.delivery;

import java.util.AbstractList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.outboxconnect.connect.internal.delivery.RestartRequest.Reason;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A task's {@link SendGate} and {@link StallWatch}, and the errors that name event and topic. */
public final class Delivery implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Delivery.class);

  /** Connect waits 5 seconds for a task to stop. */
  private static final long OUTCOME_NANOS = TimeUnit.SECONDS.toNanos(4);

  /** A restart takes up to 10 seconds. A later one is the operator's. */
  private static final long FAILURE_MILLIS = 20_000;

  private final EventInspector inspector;
  private final RestartChannel channel;
  private final RestartRequest previous;
  private final ProducerMetrics producer;
  private final SendGate gate;
  private final ScheduledExecutorService threads;
  private volatile boolean restarting;

  /**
   * Starts watching for stalls.
   *
   * @throws ConnectException if the previous task found that a topic is missing
   */
  public Delivery(
      Map<String, String> settings,
      int task,
      SourceTaskContext context,
      EventInspector inspector,
      RestartChannel.Connections connections) {
    this.inspector = inspector;
    this.channel = new RestartChannel(settings, connections);
    this.previous = RestartRequest.parse(settings.get(RestartRequest.KEY));
    if (previous.isRecent(Reason.MISSING_TOPIC, System.currentTimeMillis(), FAILURE_MILLIS)) {
      throw new ConnectException(
          "Cannot send to %s [%s]: it does not exist, and neither Connect nor the broker creates it. [Hint: create the topic, then POST /connectors/%s/restart?includeTasks=true]"
              .formatted(
                  previous.topics().contains(",") ? "one of the topics" : "topic",
                  previous.topics(),
                  settings.get("name")));
    }
    this.producer = ProducerMetrics.ofTask(settings, task);
    // With this boundary, Connect reports outcomes only once per interval.
    boolean enabled =
        !settings.getOrDefault("transaction.boundary", "").strip().equalsIgnoreCase("interval");
    this.gate = new SendGate(inspector, previous.windows(), quarantineTopics(settings), enabled);
    this.threads =
        Executors.newScheduledThreadPool(
            2, // the probe blocks during an outage
            work -> {
              Thread thread = new Thread(work, "outbox-stall-watch-" + settings.get("name"));
              thread.setDaemon(true);
              return thread;
            });
    watch(context);
  }

  private static Set<String> quarantineTopics(Map<String, String> settings) {
    Set<String> topics = new HashSet<>(Set.of("outbox.quarantine"));
    settings.forEach(
        (key, value) -> {
          if (key.endsWith(".quarantine.topic") && value != null) {
            topics.add(value.strip());
          }
        });
    return topics;
  }

  private void watch(SourceTaskContext context) {
    // Connect reads its offsets topic to the end before it answers.
    Runnable probe = () -> context.offsetStorageReader().offset(Map.of("outbox", "probe"));
    StallWatch watch =
        new StallWatch(
            gate,
            inspector,
            producer,
            previous,
            () -> CompletableFuture.runAsync(probe, threads),
            this::restart);
    var unused =
        threads.scheduleWithFixedDelay(
            () -> watch.check(System.currentTimeMillis()), 1, 1, TimeUnit.SECONDS);
  }

  /** The queue that the task's records go through. */
  public SendGate gate() {
    return gate;
  }

  /**
   * Returns what {@code poll} is to return for records that the gate has just released.
   *
   * @param onRefusal called on the task's thread if Kafka has refused a record that was sent alone,
   *     and Connect is about to fail the task; returns the end of the error message
   */
  public List<SourceRecord> handOver(
      List<SourceRecord> released, Function<SourceRecord, String> onRefusal) {
    if (released.isEmpty() || gate.alone() == null) {
      return released;
    }
    SourceRecord record = released.get(0);
    double errors = producer.errors();
    if (Double.isNaN(errors)) {
      return released;
    }
    return new SingleRecord(
        record,
        () -> {
          if (wasRefused(errors)) {
            throw new ConnectException(
                "Kafka refused %s. The worker's log has the cause, usually a RecordTooLargeException. %s"
                    .formatted(describe(record), onRefusal.apply(record)));
          }
        });
  }

  /**
   * The producer frees a record's buffer after its callback, so a reported outcome is in by then.
   */
  private boolean wasRefused(double errorsBefore) {
    long deadline = System.nanoTime() + OUTCOME_NANOS;
    try {
      while (!gate.awaitOutcome(2) && System.nanoTime() - deadline < 0) {
        if (producer.isIdle()) {
          return producer.errors() > errorsBefore && gate.alone() != null;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  private String describe(SourceRecord record) {
    return "event [%s] of about %s bytes for topic [%s]"
        .formatted(inspector.eventId(record), inspector.size(record), inspector.topic(record));
  }

  /** Asks the connector to restart the tasks, also if this one fails in the meantime. */
  public void restart() {
    restart(
        new RestartRequest(
            Reason.NEW_PRODUCER, System.currentTimeMillis(), "", previous.windows()));
  }

  private void restart(RestartRequest request) {
    restarting = request.reason() != Reason.METRICS;
    channel.send(request);
  }

  /** Whether this task has given up on its producer. */
  public boolean isRestarting() {
    return restarting;
  }

  @Override
  public void close() {
    threads.shutdownNow();
    SourceRecord oldest = gate.oldest();
    if (oldest != null && !restarting) {
      LOG.warn("The task is stopping, and Kafka has not acknowledged {}", describe(oldest));
    }
  }

  /**
   * Runs a check when Connect has sent the record and asks for the next one. That is a task's only
   * chance to throw its own error: after a failed send, Connect does not call {@code poll} again.
   */
  private static final class SingleRecord extends AbstractList<SourceRecord> {
    private final SourceRecord record;
    private final Runnable afterSend;

    SingleRecord(SourceRecord record, Runnable afterSend) {
      this.record = record;
      this.afterSend = afterSend;
    }

    @Override
    public SourceRecord get(int index) {
      return List.of(record).get(index);
    }

    @Override
    public int size() {
      return 1;
    }

    @Override
    public Iterator<SourceRecord> iterator() {
      return new Iterator<>() {
        private boolean taken;

        @Override
        public boolean hasNext() {
          if (taken) {
            afterSend.run();
          }
          return !taken;
        }

        @Override
        public SourceRecord next() {
          if (taken) {
            throw new NoSuchElementException();
          }
          taken = true;
          return record;
        }
      };
    }
  }
}
