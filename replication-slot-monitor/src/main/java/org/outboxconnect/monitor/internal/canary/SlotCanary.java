package org.outboxconnect.monitor.internal.canary;

import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.status.CanaryStatus;
import org.outboxconnect.monitor.internal.config.CanaryConfig;

/**
 * The canary of one server. It measures how long the server's slots take to confirm a WAL position.
 * The position is either the current end of the WAL, or the position of a logical decoding message
 * that the canary writes. Each later poll of the server yields a {@link ServerSample}, from which
 * the canary sees when the slots have confirmed that position. The canary has no database
 * connection of its own.
 *
 * <p>Only the polling thread calls {@link #after}; any thread may call {@link #statuses}.
 */
public final class SlotCanary implements AutoCloseable {

  private static final String STANDBY = "A canary cannot be written on a standby";

  private final String server;
  private final CanaryConfig config;
  private final MessageWriter writer;
  private final InstantSource clock;
  private final Arrivals arrivals;
  private final Map<String, Pending<Lsn>> slots = new TreeMap<>();
  private final Map<String, String> slotProblems = new ConcurrentHashMap<>();
  private volatile @Nullable Instant written;
  private @Nullable String writeProblem;

  SlotCanary(
      String server,
      CanaryConfig config,
      MessageWriter writer,
      InstantSource clock,
      Arrivals arrivals) {
    this.server = server;
    this.config = config;
    this.writer = writer;
    this.clock = clock;
    this.arrivals = arrivals;
    config.slots().forEach(slot -> slots.put(slot, new Pending<>(99, 1)));
  }

  /**
   * Creates the canary without writing anything. If the configuration also asks to check that the
   * canary's messages arrive in Kafka, this method starts a daemon thread that reads their topic.
   *
   * @param server name of the server in the configuration
   * @param config the canary's settings, such as the interval and the slots to measure
   * @param writer writes the messages, on the connection with which the monitor polls the server
   * @param clock the monitor's clock
   */
  public static SlotCanary of(
      String server, CanaryConfig config, MessageWriter writer, InstantSource clock) {
    return new SlotCanary(server, config, writer, clock, Arrivals.of(config.kafka(), clock));
  }

  /**
   * Reads from the sample which positions the slots have confirmed, and starts a new measurement if
   * one is due. Call this method after each successful poll of the server.
   */
  public void after(ServerSample sample) {
    boolean standby = sample.isStandby();
    slots.forEach((name, pending) -> look(pending, sample, sample.slot(name)));
    if (standby) {
      writeProblem = STANDBY;
    } else if (isDue(clock.instant())) {
      start(sample);
    } else if (STANDBY.equals(writeProblem)) {
      writeProblem = null;
    }
    slots
        .keySet()
        .forEach(name -> slotProblems.compute(name, (same, old) -> problem(sample.slot(name))));
  }

  private static void look(Pending<Lsn> pending, ServerSample sample, Optional<SlotSample> slot) {
    if (sample.isStandby()) {
      pending.drop(position -> true);
      return;
    }
    // A position beyond the end of the WAL must have been written to another server.
    pending.drop(position -> position.compareTo(sample.position().head()) > 0);
    slot.filter(present -> !present.isLost())
        .map(present -> present.holds().confirmed())
        .ifPresent(confirmed ->
            pending.end(position -> position.compareTo(confirmed) <= 0, sample.takenAt()));
  }

  private boolean isDue(Instant now) {
    Instant last = written;
    return last == null || !now.isBefore(last.plus(config.interval())) || now.isBefore(last);
  }

  /**
   * Starts a measurement. By default, the position that the slots have to confirm is the current
   * end of the WAL, and nothing is written. If a message prefix is configured, this method writes a
   * logical decoding message, and uses the position of that message. Writing is not the default,
   * because every slot of the database would receive the message, including the slots that the
   * canary does not measure.
   */
  private void start(ServerSample sample) {
    Instant now = clock.instant();
    if (config.prefix().isEmpty()) {
      expect(sample.position().head(), now);
    } else {
      write(now);
    }
  }

  private void write(Instant now) {
    String text = Token.next();
    // Start looking for the text in Kafka before writing the message, so that the message is not
    // missed if it arrives very quickly.
    arrivals.expect(text, now);
    Reading<Lsn> position = writer.emit(config.prefix(), text);
    if (position instanceof Reading.Unknown<Lsn> unknown) {
      writeProblem = "The message could not be written: " + unknown.detail();
      return;
    }
    position.value().ifPresent(lsn -> expect(lsn, now));
  }

  private void expect(Lsn position, Instant now) {
    writeProblem = null;
    written = now;
    slots.values().forEach(pending -> pending.add(position, now));
  }

  private @Nullable String problem(Optional<SlotSample> slot) {
    if (writeProblem != null) {
      return writeProblem;
    }
    if (slot.isEmpty()) {
      return "The slot does not exist";
    }
    if (slot.get().isLost()) {
      return "The slot is lost";
    }
    return slot.get().holds().confirmed() == null
        ? "A physical slot does not decode messages"
        : null;
  }

  /** The canary status of each slot, sorted by name. Waiting times are measured up to now. */
  public List<CanaryStatus> statuses() {
    Instant now = clock.instant();
    return slots.entrySet().stream()
        .map(entry -> status(entry.getKey(), entry.getValue(), now))
        .toList();
  }

  private CanaryStatus status(String slot, Pending<Lsn> pending, Instant now) {
    String problem = slotProblems.get(slot);
    return new CanaryStatus(
        server,
        slot,
        written,
        pending.latency(),
        pending.waiting(now),
        arrivals.newest().orElse(null),
        arrivals.waiting().orElse(null),
        problem == null ? arrivals.problem().orElse(null) : problem);
  }

  /** Ends the thread that reads from Kafka, if there is one. */
  @Override
  public void close() {
    arrivals.close();
  }
}
