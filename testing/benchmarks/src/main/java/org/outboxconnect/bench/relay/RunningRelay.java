package org.outboxconnect.bench.relay;

import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.function.LongConsumer;
import org.outboxconnect.stack.EmbeddedStack;

/**
 * A connector that has relayed its first event, with what writes events to it and reads them from
 * its topic.
 */
public final class RunningRelay implements Workload {

  static final Duration START_TIMEOUT = Duration.ofMinutes(2);

  private static final Duration DRAIN_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration IDLE = Duration.ofSeconds(10); // includes heartbeats of ours

  private final EmbeddedStack stack;
  private final RelaySide side;
  private final RelayControl control;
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
      RelayControl control,
      String name,
      List<Connection> connections,
      TopicReader reader)
      throws Exception {
    this.stack = stack;
    this.side = side;
    this.control = control;
    this.writers = new EventWriters(side, name, connections);
    this.reader = reader;
    writers.backlog(0, 1);
    written = 1;
    reader.readUntil(written, START_TIMEOUT, sequence -> {});
  }

  @Override
  public Latency latency(int events, int perSecond) throws Exception {
    Latency latency = new Latency(events, perSecond);
    latency.measure(writers.single(control::committed), reader, written);
    written += events;
    latency.requireRate();
    return latency;
  }

  @Override
  public void warmUp(int events, int perSecond) throws Exception {
    new Latency(events, perSecond).measure(writers.single(control::committed), reader, written);
    written += events;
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
    return ProcessHandle.of(pid())
        .flatMap(worker -> worker.info().totalCpuDuration())
        .orElseThrow();
  }

  /**
   * Stops the connector, writes a backlog, and lets the connector drain it.
   *
   * @param clock gets the sequence of each event when it arrives
   * @return the moment of {@link System#nanoTime} at which the relay had also deleted the rows
   */
  public long drain(int backlog, LongConsumer clock) throws Exception {
    return drain(backlog, () -> writers.backlog(written, backlog), clock);
  }

  private long drain(int backlog, Writing writing, LongConsumer clock) throws Exception {
    stop();
    writing.run();
    written += backlog;
    control.resume();
    reader.readUntil(written, DRAIN_TIMEOUT, clock);
    return side.awaitDeletes(stack.postgres());
  }

  /** Stops the connector, and waits until its slot is idle. */
  public void stop() throws Exception {
    control.stop();
    side.awaitIdle(stack.postgres());
  }

  /** Resumes the connector, and waits until it has relayed an event. */
  public void resume() throws Exception {
    control.resume();
    writers.backlog(written++, 1);
    reader.readUntil(written, START_TIMEOUT, sequence -> {});
  }

  /** Events per second of a drained backlog that has one event in each transaction. */
  public double singleEventDrainThroughput(int backlog) throws Exception {
    DrainClock clock = new DrainClock();
    return clock.eventsPerSecondUntil(
        drain(backlog, () -> writers.singleEventBacklog(written, backlog), clock));
  }

  /**
   * The same after a lost slot, so that the relay reads the backlog from the table. Returns when
   * the relay has created a new slot.
   */
  public double tableDrainThroughput(int backlog) throws Exception {
    DrainClock clock = new DrainClock();
    Writing withoutSlot =
        () -> {
          ((SlotSide) side).dropSlot(stack.postgres());
          writers.singleEventBacklog(written, backlog);
        };
    long end = drain(backlog, withoutSlot, clock);
    side.awaitActive(stack.postgres());
    return clock.eventsPerSecondUntil(end);
  }

  /** The process that relays. */
  public long pid() {
    return control.pid();
  }

  private interface Writing {
    void run() throws Exception;
  }

  @Override
  public double drainThroughput(int backlog) throws Exception {
    DrainClock clock = new DrainClock();
    return clock.eventsPerSecondUntil(drain(backlog, clock));
  }
}
