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
  private final String name;
  private final EventWriters writers;
  private final TopicReader reader;
  private int written;
  private long startUpNanos;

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
    this.name = name;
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
    stop();
    writers.backlog(written, backlog);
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

  /**
   * Drains a backlog of a side that has a slot. The clock starts when a backlog of one event would
   * have arrived, or at the first event if that is earlier. The connector's start therefore does
   * not count, but the work that a relay does on the backlog before its first event does.
   *
   * @param awaitsSlot whether the drain ends only when the slot has passed the backlog. A lost slot
   *     has nothing to pass
   * @param onEvent gets the sequence of each event when it arrives
   */
  public DrainTimes timedDrain(Shape shape, int backlog, boolean awaitsSlot, LongConsumer onEvent)
      throws Exception {
    SlotSide slotSide = (SlotSide) side;
    Slots slots = new Slots(stack.postgres());
    if (startUpNanos == 0) {
      measureStartUp();
    }
    stop();
    slots.checkpoint();
    if (shape == Shape.LOST_SLOT) {
      slotSide.dropSlot(stack.postgres());
    }
    OrderBacklog.write(
        stack.postgres().dataSource(side.database()), slotSide, shape, name, written, backlog);
    written += backlog;
    String endLsn = slots.flushedLsn();

    DrainClock clock = new DrainClock();
    long resumed = System.nanoTime();
    control.resume();
    reader.readUntil(written, DRAIN_TIMEOUT, clock.andThen(onEvent));
    long deleted = side.awaitDeletes(stack.postgres());
    long end = deleted;
    if (shape == Shape.LOST_SLOT) {
      side.awaitActive(stack.postgres());
    } else if (awaitsSlot) {
      end = slots.awaitConfirmed(slotSide.slot(), endLsn);
    }
    long start = resumed + Math.min(startUpNanos, clock.firstNanos() - resumed);
    return new DrainTimes(
        backlog,
        (clock.firstNanos() - start) / 1e9,
        (clock.lastNanos() - start) / 1e9,
        (deleted - start) / 1e9,
        (end - start) / 1e9);
  }

  /**
   * Measures how long a resumed relay takes to deliver a backlog of one event. All later timed
   * drains of this relay omit that time.
   */
  public void measureStartUp() throws Exception {
    stop();
    writers.backlog(written++, 1);
    long resumed = System.nanoTime();
    control.resume();
    reader.readUntil(written, START_TIMEOUT, sequence -> {});
    startUpNanos = System.nanoTime() - resumed;
    side.awaitDeletes(stack.postgres());
  }

  /** The process that relays. */
  public long pid() {
    return control.pid();
  }

  @Override
  public double drainThroughput(int backlog) throws Exception {
    DrainClock clock = new DrainClock();
    return clock.eventsPerSecondUntil(drain(backlog, clock));
  }
}
