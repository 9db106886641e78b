package org.outboxconnect.monitor.internal.run;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.checkup.SampleProcessor;
import org.outboxconnect.diagnosis.internal.file.FileTrouble;
import org.outboxconnect.diagnosis.internal.history.HistoryFile;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.observe.LagSource;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.status.Look;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;
import org.outboxconnect.diagnosis.internal.status.ServerStatus.Event;
import org.outboxconnect.diagnosis.internal.status.Words;
import org.outboxconnect.monitor.internal.connect.SlotConnectors;

/**
 * Holds the status of one server and updates it at each poll. After a failed poll, the status has
 * both the failure and the result of the last successful poll. One thread polls; any thread may
 * read the status.
 */
final class ServerWatch {

  private static final Logger LOG = System.getLogger(ServerWatch.class.getName());

  private final Function<LagSource, Reading<ServerSample>> poll;
  private final SampleProcessor processor;
  private final SlotConnectors connectors;
  private final InstantSource clock;
  private final @Nullable HistoryFile file;
  private long savedAt = System.nanoTime();
  private boolean saveFailed;
  private volatile ServerStatus status;

  ServerWatch(
      String server,
      Function<LagSource, Reading<ServerSample>> poll,
      SampleProcessor processor,
      SlotConnectors connectors,
      @Nullable HistoryFile file,
      InstantSource clock) {
    this.poll = poll;
    this.processor = processor;
    this.connectors = connectors;
    this.file = file;
    this.clock = clock;
    this.status = ServerStatus.starting(server);
  }

  ServerStatus status() {
    return status;
  }

  /** Polls the server once, and updates its status. */
  void look() {
    Instant begin = clock.instant();
    try {
      look(begin);
    } catch (RuntimeException unexpected) {
      failed(
          begin,
          new Reading.Unknown<>(Reason.FAILED, "internal error in the monitor: " + unexpected));
      throw unexpected;
    }
    if (System.nanoTime() - savedAt >= TimeUnit.MINUTES.toNanos(1)) {
      saveHistory();
    }
  }

  /**
   * Saves the server's WAL measurements to its history file, so that they survive a restart. A
   * failure, such as a full disk, causes one warning and does not stop the polls.
   */
  void saveHistory() {
    savedAt = System.nanoTime();
    try {
      if (file != null) {
        file.save(processor.history());
      }
      saveFailed = false;
    } catch (IOException failure) {
      if (!saveFailed) {
        LOG.log(
            Level.WARNING,
            "Cannot save the history of server [{0}], so a restart would lose it: {1}",
            status.server(),
            FileTrouble.text(failure));
      }
      saveFailed = true;
    }
  }

  private void look(Instant begin) {
    long started = System.nanoTime();
    Reading<ServerSample> reading = poll.apply(processor.history());
    Duration took = Duration.ofNanos(System.nanoTime() - started);
    if (reading instanceof Reading.Known<ServerSample> known) {
      // Read the connectors' offsets from Kafka Connect only after the slots have been read. The
      // monitor warns of skipped events if a slot is ahead of its connector's offset. If the offset
      // were read first, the slot could advance between the two reads and cause a false warning.
      ServerSample sample = known.found().withConnectors(connectors.read(known.found()));
      SampleProcessor.Result result = processor.process(sample, took);
      connectors.judged(result.look().slots());
      succeeded(begin, result.look(), events(result));
    } else if (reading instanceof Reading.Unknown<ServerSample> unknown) {
      // The poll of the database has failed. Poll Kafka Connect anyway, as it may be reachable.
      connectors.ask();
      failed(begin, unknown);
    }
  }

  private List<Event> events(SampleProcessor.Result result) {
    Instant at = result.look().at();
    List<Event> events = new ArrayList<>(status().events());
    Map<ServerHistory.Event, String> found = new EnumMap<>(ServerHistory.Event.class);
    found.putAll(result.events());
    found.forEach((kind, text) -> events.add(event(at, kind, text)));
    return events.subList(Math.max(0, events.size() - ServerStatus.MOST_EVENTS), events.size());
  }

  private Event event(Instant at, ServerHistory.Event kind, String text) {
    LOG.log(Level.INFO, "Server [{0}]: {1}", status().server(), text);
    return new Event(at, Words.label(kind), text);
  }

  private void succeeded(Instant begin, Look look, List<Event> events) {
    ServerStatus before = status();
    if (!before.isUp()) {
      LOG.log(Level.INFO, "Server [{0}] is reachable", before.server());
    }
    status = before.after(look, begin, events);
  }

  private void failed(Instant begin, Reading.Unknown<?> failure) {
    ServerStatus before = status();
    if (!failure.equals(before.failure())) {
      LOG.log(
          Level.WARNING,
          "Cannot poll server [{0}]: {1} ({2})",
          before.server(),
          failure.detail(),
          failure.reason());
    }
    status =
        new ServerStatus(
            before.server(),
            before.look(),
            failure,
            begin,
            before.polls() + 1,
            before.failedPolls() + 1,
            before.events());
  }
}
