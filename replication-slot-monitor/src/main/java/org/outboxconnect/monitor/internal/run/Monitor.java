package org.outboxconnect.monitor.internal.run;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.checkup.SampleProcessor;
import org.outboxconnect.diagnosis.internal.history.HistoryFile;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.observe.ServerPoller;
import org.outboxconnect.diagnosis.internal.rules.Assessor;
import org.outboxconnect.diagnosis.internal.rules.Commands;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.StatusBoard;
import org.outboxconnect.monitor.internal.canary.SlotCanary;
import org.outboxconnect.monitor.internal.config.MonitorConfig;
import org.outboxconnect.monitor.internal.config.ServerConfig;
import org.outboxconnect.monitor.internal.connect.ConnectClusters;

/**
 * Polls all configured database servers until this object is closed. Each server is polled in its
 * own thread, so that a server that hangs does not delay the other servers. An unreachable server
 * is retried at every interval. Thread-safe.
 *
 * <p>If a <i>history directory</i> is configured, the monitor saves each server's WAL measurements
 * in a file there, so that they survive a restart of the monitor.
 */
public final class Monitor implements AutoCloseable {

  private static final Logger LOG = System.getLogger(Monitor.class.getName());

  private final MonitorConfig config;
  private final InstantSource clock;
  private final @Nullable HistoryFolder folder;
  private final ConnectClusters connect;
  private final List<ServerWatch> watches = new ArrayList<>();
  private final List<SlotCanary> canaries = new ArrayList<>();
  private final List<ServerLoop> loops = new ArrayList<>();
  private final List<Consumer<MonitorStatus>> listeners = new CopyOnWriteArrayList<>();

  /**
   * Counts the users of two shared resources, the Kafka Connect clients and the {@link
   * HistoryFolder}. This object is one user, and each server's polling loop is another. {@link
   * #close} cannot simply close the resources, because a poll can still be running when that method
   * returns. The user that finishes last closes them instead.
   */
  private final AtomicInteger users;

  private Monitor(MonitorConfig config, InstantSource clock) {
    Path directory = config.historyDirectory();
    this.config = config;
    this.clock = clock;
    this.folder = directory == null ? null : HistoryFolder.at(directory);
    this.connect = ConnectClusters.of(config.connectClusters(), config.pollInterval(), clock);
    this.users = new AtomicInteger(config.servers().size() + 1);
  }

  /**
   * Starts polling, and returns before the first poll has ended.
   *
   * @param config what to poll, and how often
   * @param clock supplies the timestamps of the poll results. Intervals and deadlines do not depend
   *     on this clock.
   * @throws StartException if the history directory is not writable, or another monitor uses it
   */
  public static Monitor start(MonitorConfig config, InstantSource clock) {
    Monitor monitor = new Monitor(config, clock);
    // Prepare all servers before starting any polling loop. After each poll, a loop reports the
    // status of all servers, so the list of servers must be complete by then.
    List<Runnable> starts = config.servers().stream().map(monitor::prepare).toList();
    starts.forEach(Runnable::run);
    return monitor;
  }

  private Runnable prepare(ServerConfig server) {
    HistoryFile file = folder == null ? null : folder.fileOf(server.name());
    ServerPoller poller =
        new ServerPoller(server.access(), server.outboxes(), clock, server.walDirectoryInterval());
    Optional<SlotCanary> canary =
        Optional.ofNullable(server.canary())
            .map(wanted -> SlotCanary.of(server.name(), wanted, poller::emit, clock));
    Assessor assessor =
        new Assessor(
            server.slots().expected(),
            server.limits(),
            config.thresholds(),
            new Commands(server.access().location(), null));
    ServerWatch watch =
        new ServerWatch(
            server.name(),
            lags -> {
              Reading<ServerSample> reading = poller.poll(lags);
              canary.ifPresent(present -> reading.value().ifPresent(present::after));
              return reading;
            },
            new SampleProcessor(
                server.slots()::selects,
                assessor,
                file == null ? new ServerHistory() : file.load()),
            connect.of(server.name()),
            file,
            clock);
    watches.add(watch);
    canary.ifPresent(canaries::add);
    Runnable end =
        () -> {
          try (poller) {
            watch.saveHistory();
            canary.ifPresent(SlotCanary::close);
          } finally {
            release();
          }
        };
    return () ->
        loops.add(ServerLoop.start(server.name(), config.pollInterval(), () -> poll(watch), end));
  }

  private void poll(ServerWatch watch) {
    try {
      watch.look();
    } finally {
      MonitorStatus status = status();
      for (Consumer<MonitorStatus> listener : listeners) {
        try {
          listener.accept(status);
        } catch (RuntimeException unexpected) {
          LOG.log(Level.ERROR, "A status listener failed", unexpected);
        }
      }
    }
  }

  private MonitorStatus status() {
    return new MonitorStatus(
        clock.instant(),
        config.pollInterval(),
        watches.stream().map(ServerWatch::status).toList(),
        connect.statuses(),
        canaries.stream().flatMap(canary -> canary.statuses().stream()).toList(),
        config.thresholds());
  }

  private void release() {
    if (users.decrementAndGet() == 0) {
      connect.close();
      if (folder != null) {
        folder.close();
      }
    }
  }

  /**
   * Checks that the history directory is writable. Unlike {@link #start}, this method does not lock
   * the directory, and leaves no file or directory behind.
   *
   * @throws StartException if the history directory is not writable
   */
  public static void check(MonitorConfig config) {
    Optional.ofNullable(config.historyDirectory()).ifPresent(HistoryFolder::check);
  }

  /** Returns an object that supplies the monitor's current status each time it is called. */
  public StatusBoard board() {
    return this::status;
  }

  /**
   * Registers a listener, which is called after each poll of a server, in the thread that polled.
   * The listener must not block. The calls for one server are made in the order of its polls.
   */
  public void onStatus(Consumer<MonitorStatus> listener) {
    listeners.add(listener);
  }

  /**
   * Whether every server is being polled, successfully or not. Returns false if a polling thread
   * has died or a poll hangs beyond all deadlines. Only a restart of the monitor helps in that
   * case.
   */
  public boolean isAlive() {
    return loops.stream().allMatch(loop -> loop.isAlive(System.nanoTime()));
  }

  /**
   * Stops polling, and saves each server's WAL measurements to its history file. Waits up to two
   * seconds for each server.
   */
  @Override
  public void close() {
    loops.forEach(ServerLoop::stop);
    loops.forEach(ServerLoop::close);
    release();
  }
}
