package org.outboxconnect.connect.internal.delivery;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.delivery.gate.EventInspector;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis;
import org.outboxconnect.connect.internal.delivery.trial.ChainProbe;
import org.outboxconnect.connect.internal.delivery.worker.ConnectWorker;
import org.outboxconnect.connect.internal.delivery.worker.ProducerLink;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.outboxconnect.relay.internal.kafka.TopicFacts;

/** Stands in for {@link WorkerSetup}: the same {@link Delivery}, in a simulation's surroundings. */
public final class SimulatedDelivery implements Surroundings.Timers, ChainProbe {

  /** What the simulation supplies. */
  public interface Worker {
    /** Of the producer or the task; NaN if there is none. */
    double metric(String name);

    Map<String, TopicFacts> describe(Set<String> topics);

    Diagnosis diagnose(SourceRecord record);

    /** Runs work later, even if the task has ended by then. */
    void schedule(long afterSeconds, Runnable work);

    void restart(String request);
  }

  private final class Job {
    final long seconds;
    final Runnable work;
    long lastNanos = ticker.nanos();

    Job(long seconds, Runnable work) {
      this.seconds = seconds;
      this.work = work;
    }
  }

  /** What the producer's interceptor gets. */
  public final ProducerLink link = ProducerLink.register(Map.of());

  private final Worker worker;
  private final Ticker ticker;
  private final List<Job> jobs = new ArrayList<>();
  private final List<Runnable> probes = new ArrayList<>();

  public SimulatedDelivery(Worker worker, Ticker ticker) {
    this.worker = worker;
    this.ticker = ticker;
  }

  public Delivery start(ConnectorModel connector, EventInspector inspector, EventSource source) {
    return new Delivery(
        connector,
        inspector,
        source,
        new Surroundings(
            new ConnectWorker(link, worker::metric, worker::metric),
            worker::describe,
            () -> CompletableFuture.completedFuture("reachable"),
            this,
            new Feedback(
                error -> {}, table -> {}, () -> {}, request -> worker.restart(request.text())),
            ticker,
            this));
  }

  public static boolean isOpen(Delivery delivery) {
    try {
      return delivery.gate().awaitOpen(0);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @SuppressWarnings("ReferenceEquality") // two records can be equal
  public static boolean isAlone(Delivery delivery, SourceRecord record) {
    return delivery.gate().alone() == record;
  }

  /** Does what the task's background threads have to do by now. */
  public void runDueJobs() {
    probes.forEach(Runnable::run);
    probes.clear();
    for (Job job : jobs) {
      if (ticker.nanos() - job.lastNanos >= TimeUnit.SECONDS.toNanos(job.seconds)) {
        job.lastNanos = ticker.nanos();
        job.work.run();
      }
    }
  }

  @Override
  public Diagnosis diagnose(SourceRecord record) {
    return worker.diagnose(record);
  }

  @Override
  public CompletableFuture<Boolean> mayPass(SourceRecord record) {
    return CompletableFuture.supplyAsync(
        () -> diagnose(record).kind() == Diagnosis.Kind.NOT_REPEATED, probes::add);
  }

  @Override
  public void repeat(long seconds, Runnable work) {
    jobs.add(new Job(seconds, work));
  }

  @Override
  public void once(long afterSeconds, Runnable work) {
    worker.schedule(afterSeconds, work);
  }

  @Override
  public void close() {
    jobs.clear();
  }
}
