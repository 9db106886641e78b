package org.outboxconnect.monitor.internal.connect;

import static java.util.Objects.requireNonNull;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.http.HttpClient;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.diagnosis.internal.connect.RestClient;
import org.outboxconnect.diagnosis.internal.connect.TimeLeft;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.status.ConnectorStatus;
import org.outboxconnect.diagnosis.internal.thread.SmallThreads;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig.Login;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig.Restart;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig.Watched;

/**
 * Polls the connectors of one Kafka Connect cluster. The requests run on a separate thread, so that
 * a worker that hangs does not delay the monitor's polls of the databases. Thread-safe.
 */
final class ClusterWatch implements AutoCloseable {

  private static final Logger LOG = System.getLogger(ClusterWatch.class.getName());

  private static final String NOT_POLLED = "not polled yet";

  private final ConnectClusterConfig config;
  private final Duration maxAge;
  private final InstantSource clock;
  private final ExecutorService thread;
  private final ConnectorProbe probe;
  private final @Nullable TaskRestarter restarter;
  private final Map<String, Future<?>> pendingByServer = new HashMap<>();
  private final Map<String, Result> results = new ConcurrentHashMap<>();
  private final OffsetMatches matches;
  private final Map<String, ServerSample> samples = new ConcurrentHashMap<>();
  private final Map<String, OffsetSchedule> schedules = new HashMap<>();
  private volatile Discovery watched;
  private volatile String worker = "";

  /**
   * The result of one poll of a connector.
   *
   * @param slot the connector's slot. It is taken from the monitor's configuration, or from the
   *     connector's own settings if the monitor's configuration names no slot
   * @param earlierOffset the connector's offset from an earlier poll, which is used only for
   *     display. The monitor does not request the offset at every poll, but only when {@link
   *     OffsetSchedule} decides that a request is due. Null if this poll has requested the offset,
   *     or has not found the connector running
   * @param isAbsent whether the cluster has no connector of this name
   * @param started {@link System#nanoTime} before the first request
   * @param ended {@link System#nanoTime} after the last request
   */
  record Result(
      @Nullable String slot,
      boolean polling,
      Reading<ConnectSample> reading,
      @Nullable Lsn earlierOffset,
      boolean isAbsent,
      long started,
      long ended) {

    /**
     * Returns the connector's state as it is displayed to users. If this poll did not request the
     * connector's offset, the offset from an earlier poll is filled in.
     */
    Reading<ConnectSample> shown() {
      return earlierOffset == null
          ? reading
          : reading.map(found -> found.withCommitted(earlierOffset));
    }

    @Nullable Lsn lastOffset() {
      return shown().value().map(ConnectSample::committed).orElse(null);
    }
  }

  ClusterWatch(ConnectClusterConfig config, HttpClient http, Duration maxAge, InstantSource clock) {
    Login login = config.login();
    RestClient rest =
        new RestClient(
            http,
            config.urls(),
            login == null ? null : () -> login.user() + ":" + login.password().get());
    Restart restart = config.restart();
    this.config = config;
    this.maxAge = maxAge;
    this.clock = clock;
    this.thread =
        Executors.newSingleThreadExecutor(
            new SmallThreads("outbox-monitor-connect-" + config.name()));
    this.probe = new ConnectorProbe(rest);
    this.matches = new OffsetMatches(probe);
    this.restarter = restart == null ? null : new TaskRestarter(restart, rest);
    this.watched =
        config.discoverFor().isEmpty()
            ? new Discovery(config.connectors(), null, false)
            : Discovery.failed(Reason.NOT_APPLICABLE, NOT_POLLED);
  }

  /**
   * Stores the newest sample of a database server. A sample is the data that the monitor has read
   * from the server at one time. When this class next polls the connectors that read from the
   * server, it compares their offsets with the slots in this sample.
   */
  void compareWith(String server, ServerSample sample) {
    samples.put(server, sample);
  }

  /** Starts polling a server's connectors, unless such a poll is in flight. */
  synchronized Future<?> poll(String server) {
    boolean discovers = config.discoverFor().stream().anyMatch(one -> one.name().equals(server));
    if (!discovers && connectors(server).findAny().isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    Future<?> pending = pendingByServer.get(server);
    if (pending == null || pending.isDone()) {
      pending =
          submit(() -> {
            if (discovers) {
              discover(server);
            }
            connectors(server).forEach(this::read);
          });
      pendingByServer.put(server, pending);
    }
    return pending;
  }

  private Stream<Watched> connectors(String server) {
    return watched.connectors().stream().filter(connector -> connector.server().equals(server));
  }

  private void discover(String server) {
    Reading<List<Connector>> listing =
        guarded(() -> probe.listing(TimeLeft.of(ConnectorProbe.TIMEOUT)));
    if (listing.value().isEmpty()) {
      probe.expireListing();
    }
    Reading<?> before = watched.problem();
    Discovery found = Discovery.of(listing, config, matches);
    if (matches.search(
        server, samples.get(server), listing.value().orElse(List.of()), found.connectors())) {
      found = Discovery.of(listing, config, matches);
    }
    worker = probe.url();
    // Watch the connectors that were just found. However, if none were found, the connectors that
    // were watched until now have been deleted. Keep their list, so that the monitor's advice can
    // name them.
    if (!found.foundNone() || watched.connectors().isEmpty()) {
      watched = found;
    }
    Reading<?> problem = watched.problem();
    if (problem != null && !problem.equals(before)) {
      LOG.log(
          Level.WARNING,
          "Connectors of cluster [{0}] are not being monitored: {1}",
          config.name(),
          problem.explanation());
    }
  }

  private void read(Watched connector) {
    String name = connector.name();
    long started = System.nanoTime();
    ServerSample sample = samples.get(connector.server());
    OffsetSchedule schedule = schedules.computeIfAbsent(name, first -> new OffsetSchedule());
    Result before = results.get(name);
    String slotBefore = before == null ? null : before.slot();
    boolean isDue = sample == null || slotBefore == null || schedule.isDue(sample, slotBefore);
    Reading<ConnectSample> reading = guarded(() -> probe.read(name, isDue));
    boolean isAbsent =
        reading.whyUnknown().filter(Reason.FAILED::equals).isPresent()
            && guarded(() -> Reading.known(probe.isAbsent(name))).value().orElse(false);
    worker = probe.url();
    Connector settings = probe.settings(name);
    String slot = connector.slot() == null ? settings.knownSlot() : connector.slot();
    boolean isRunning =
        reading
            .value()
            .filter(found ->
                found.isSaidToRun()
                    && found.tasks().stream().noneMatch(ConnectSample.Task::isOrphaned))
            .isPresent();
    Lsn earlierOffset = null;
    if (!isDue && isRunning) {
      earlierOffset = requireNonNull(before).lastOffset();
    } else if (sample != null && slot != null) {
      schedule.record(sample, slot, reading.value().map(ConnectSample::committed).orElse(null));
    }
    results.put(
        name,
        new Result(
            slot,
            settings.model().isPolling(),
            reading,
            earlierOffset,
            isAbsent,
            started,
            System.nanoTime()));
    if (before != null && before.reading().whyUnknown().equals(reading.whyUnknown())) {
      return;
    }
    if (reading instanceof Reading.Unknown<ConnectSample> unknown) {
      LOG.log(Level.WARNING, "Cannot read connector [{0}]: {1}", name, unknown.detail());
    } else if (slot == null && !settings.model().isPolling()) {
      LOG.log(
          Level.WARNING,
          "The slot of connector [{0}] is unknown, so its offsets are not checked and its tasks are"
              + " not restarted. [Hint: set its slot under connectors]",
          name);
    }
  }

  private static <T> Reading<T> guarded(Supplier<Reading<T>> request) {
    try {
      return request.get();
    } catch (RuntimeException failure) {
      // Report the exception as a failed request. One possible cause is that the file with the
      // password for the REST API cannot be read.
      return Reading.unknown(Reason.FAILED, "the request failed: " + failure);
    }
  }

  /**
   * Returns the newest result of each connector of a server. Results that are older than {@code
   * maxAge} are left out.
   */
  Stream<Result> results(String server) {
    return connectors(server)
        .flatMap(connector -> Stream.ofNullable(results.get(connector.name())))
        .filter(result -> !isStale(result));
  }

  private boolean isStale(Result result) {
    return System.nanoTime() - result.ended() > maxAge.toNanos();
  }

  Stream<ConnectorStatus> statuses() {
    Discovery current = watched;
    return Stream.concat(
        current.connectors().stream().map(this::status),
        Stream.ofNullable(current.problem())
            .map(problem ->
                new ConnectorStatus(
                    config.name(),
                    ConnectorStatus.UNIDENTIFIED,
                    config.discoverFor().get(0).name(),
                    null,
                    problem,
                    0,
                    current.foundNone() ? worker : null)));
  }

  private ConnectorStatus status(Watched connector) {
    Result result = results.get(connector.name());
    Reading<ConnectSample> reading = Reading.unknown(Reason.NOT_APPLICABLE, NOT_POLLED);
    if (result != null) {
      String stale = "Kafka Connect has not responded for over %d s".formatted(maxAge.toSeconds());
      reading = isStale(result) ? Reading.unknown(Reason.TIMED_OUT, stale) : result.shown();
    }
    return new ConnectorStatus(
        config.name(),
        connector.name(),
        connector.server(),
        result == null ? connector.slot() : result.slot(),
        reading,
        restarter == null ? 0 : restarter.restarts(connector.name()),
        result != null && result.isAbsent() && !isStale(result) ? worker : null);
  }

  /**
   * Restarts a connector's failed tasks if restarts are enabled and a restart is due. If {@code
   * objection} is present, it says why a restart could skip events, and no task is restarted.
   */
  void restartIfDue(ConnectSample sample, Optional<String> objection) {
    TaskRestarter enabled = restarter;
    if (enabled != null) {
      Future<?> _ = submit(() -> enabled.consider(sample, objection, clock.instant()));
    }
  }

  private Future<?> submit(Runnable work) {
    try {
      return thread.submit(() -> {
        try {
          work.run();
        } catch (RuntimeException failure) {
          Level level = thread.isShutdown() ? Level.DEBUG : Level.WARNING;
          LOG.log(level, "Request to cluster [{0}] failed: {1}", config.name(), failure);
        }
      });
    } catch (RejectedExecutionException closed) {
      return CompletableFuture.completedFuture(null);
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
