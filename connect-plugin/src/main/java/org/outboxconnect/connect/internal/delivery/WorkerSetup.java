package org.outboxconnect.connect.internal.delivery;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.outboxconnect.connect.internal.delivery.gate.EventInspector;
import org.outboxconnect.connect.internal.delivery.trial.ChainCopies;
import org.outboxconnect.connect.internal.delivery.worker.ConnectWorker;
import org.outboxconnect.connect.internal.delivery.worker.ProducerLink;
import org.outboxconnect.connect.internal.delivery.worker.TopicCreator;
import org.outboxconnect.connect.internal.delivery.worker.WorkerAccess;
import org.outboxconnect.connect.internal.delivery.worker.WriterTrace;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.records.internal.guard.ExistingTopics;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Connects a task's {@link Delivery}, which takes the task's records to Kafka, to a real Kafka
 * Connect worker.
 *
 * <p>A task must create this object in its constructor; {@link WorkerAccess} explains why.
 */
public final class WorkerSetup {

  private final WorkerAccess access = new WorkerAccess();

  /**
   * What the worker has given the task: its settings, its index and its context.
   *
   * @param index the task's index among the connector's tasks
   */
  public record Task(Map<String, String> settings, int index, SourceTaskContext context) {}

  /**
   * Creates and starts the task's {@link Delivery}. Call this method on the task's thread, because
   * it also sets the thread-local state that the SMTs and the converter use on that thread.
   */
  public Delivery start(
      Task task, EventInspector inspector, EventSource source, Feedback feedback) {
    ConnectorModel connector = new ConnectorModel(task.settings);
    ConnectWorker worker = access.observe(task.settings, task.index);
    ProducerLink link = worker.link;
    Threads threads = new Threads(connector.setting("name", ""));
    Delivery delivery =
        new Delivery(
            connector,
            inspector,
            source,
            new Surroundings(
                worker,
                topics -> link == null ? Map.of() : link.topics().facts(topics),
                () ->
                    CompletableFuture.runAsync(
                        () -> WorkerAccess.probeKafka(task.context), threads.watchers),
                new ChainCopies(connector, threads.probes),
                feedback,
                Ticker.SYSTEM,
                threads));
    if (link == null) {
      ExistingTopics.setForThread(null);
      TopicCreator.stop();
    } else {
      boolean needsPrediction = !connector.hasOutboxConverter() && delivery.knowsTopics();
      TopicCreator.start(link, task.settings, needsPrediction ? inspector::topic : null);
      boolean predicts = !connector.onViolation().equals("fail");
      ExistingTopics.setForThread(predicts ? delivery.topics().orElseThrow() : link.topics());
    }
    WriterTrace.start();
    return delivery;
  }

  /** The background threads of a task. Each thread starts only when it is first needed. */
  private static final class Threads implements Surroundings.Timers {
    final ScheduledExecutorService watchers;
    final ExecutorService probes;

    Threads(String connector) {
      // Use four threads, because each of four jobs can block during an outage. One job is
      // probeKafka. Delivery schedules the other three, which watch for stuck records, ask Kafka
      // about the topics, and report errors.
      watchers =
          Executors.newScheduledThreadPool(4, Daemons.named("outbox-stall-watch-" + connector));
      probes = Executors.newSingleThreadExecutor(Daemons.named("outbox-probes-" + connector));
    }

    @Override
    public void repeat(long seconds, Runnable work) {
      var unused =
          watchers.scheduleWithFixedDelay(
              Daemons.repeatable(work), seconds, seconds, TimeUnit.SECONDS);
    }

    @Override
    public void once(long afterSeconds, Runnable work) {
      CompletableFuture.delayedExecutor(afterSeconds, TimeUnit.SECONDS).execute(work);
    }

    @Override
    public void close() {
      watchers.shutdownNow();
      probes.shutdownNow();
      ExistingTopics.setForThread(null);
      TopicCreator.stop();
      WriterTrace.stop();
    }
  }
}
