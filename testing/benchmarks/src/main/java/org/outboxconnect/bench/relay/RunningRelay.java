package org.outboxconnect.bench.relay;

import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.function.LongConsumer;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.connect.ConnectRest;

/**
 * A connector that has relayed its first event, with what writes events to it and reads them from
 * its topic.
 */
public final class RunningRelay {

  static final Duration START_TIMEOUT = Duration.ofMinutes(2);

  private static final Duration DRAIN_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration IDLE = Duration.ofSeconds(10); // includes heartbeats of ours

  private final EmbeddedStack stack;
  private final RelaySide side;
  private final String name;
  private final EventWriters writers;
  private final TopicReader reader;
  private int written;

  /**
   * Writes a first event and waits until it has arrived.
   *
   * @param name of the connector, and of the aggregate type
   * @param connections of the service that writes
   */
  RunningRelay(
      EmbeddedStack stack,
      RelaySide side,
      String name,
      List<Connection> connections,
      TopicReader reader)
      throws Exception {
    this.stack = stack;
    this.side = side;
    this.name = name;
    this.writers = new EventWriters(side, name, connections);
    this.reader = reader;
    writers.backlog(0, 1);
    written = 1;
    reader.readUntil(written, START_TIMEOUT, sequence -> {});
  }

  /** Writes at a steady rate and waits until all of it has arrived. */
  public Latency latency(int events, int perSecond) throws Exception {
    Latency latency = new Latency(events, perSecond);
    latency.measure(writers.single(), reader, written);
    written += events;
    return latency;
  }

  /** CPU of the whole worker while nothing is written, in percent of one core. */
  public double idleCpuPercent() {
    Duration before = workerCpu();
    long start = System.nanoTime();
    Moment.await(start + IDLE.toNanos());
    Duration used = workerCpu().minus(before);
    return 100.0 * used.toNanos() / (System.nanoTime() - start);
  }

  private Duration workerCpu() {
    return ProcessHandle.of(stack.connect().worker(0).pid())
        .flatMap(worker -> worker.info().totalCpuDuration())
        .orElseThrow();
  }

  /**
   * Stops the connector, writes a backlog, and lets the connector drain it.
   *
   * @param clock gets the sequence of each event when it arrives
   */
  public void drain(int backlog, LongConsumer clock) throws Exception {
    ConnectRest rest = stack.connect().rest();
    rest.stop(name);
    side.awaitIdle(stack.postgres());
    writers.backlog(written, backlog);
    written += backlog;
    rest.resume(name);
    reader.readUntil(written, DRAIN_TIMEOUT, clock);
  }

  /** Events per second of a drained backlog. */
  public double drainThroughput(int backlog) throws Exception {
    DrainClock clock = new DrainClock();
    drain(backlog, clock);
    return clock.eventsPerSecond();
  }
}
