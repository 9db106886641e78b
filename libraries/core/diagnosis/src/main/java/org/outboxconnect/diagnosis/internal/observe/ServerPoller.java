package org.outboxconnect.diagnosis.internal.observe;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Discovery;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.Surroundings;
import org.outboxconnect.diagnosis.internal.thread.SmallThreads;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;

/**
 * Polls one server over one connection. The poller connects on demand, and reconnects after an
 * error.
 *
 * <p>A broken connection can leave its backend process running on the server. After reconnecting,
 * the poller tries to terminate that backend, and does not resume polling until the backend has
 * exited. Otherwise, each poll could leave another backend behind.
 *
 * <p>Only one thread at a time may use a poller. If a poll is due while the previous poll is still
 * running, the new poll is skipped, never queued. The driver limits connecting to five seconds, and
 * {@link #DEADLINE} limits the rest of a poll.
 */
public final class ServerPoller implements AutoCloseable {

  /**
   * The time limit of a poll. It is longer than any single statement may take, and shorter than the
   * default time between two polls.
   */
  public static final Duration DEADLINE = Duration.ofSeconds(12);

  private final ServerAccess server;
  private final List<OutboxWatch> outboxes;
  private final InstantSource clock;
  private final Duration deadline;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(new SmallThreads("outbox-monitor-deadline"));
  private final WalDirectoryCache walDirectory;

  private final StayedRowsProbe stayed = new StayedRowsProbe();
  private final StandaloneTableProbe standalone = new StandaloneTableProbe(stayed);
  private final LostBackends lost = new LostBackends();
  private final StoreProbe store;
  private RegistryProbe registry = new RegistryProbe(schema -> true);
  private @Nullable Session session;

  /**
   * Creates a poller that measures the WAL directory at each poll. It does not connect yet.
   *
   * @param server what to poll
   * @param outboxes the outboxes in the database that the server's URL names
   * @param clock says when a sample was taken
   */
  public ServerPoller(ServerAccess server, List<OutboxWatch> outboxes, InstantSource clock) {
    this(server, outboxes, clock, Duration.ZERO);
  }

  /**
   * Creates a poller. It does not connect yet.
   *
   * @param server what to poll
   * @param outboxes the outboxes in the database that the server's URL names
   * @param clock says when a sample was taken
   * @param walDirectoryInterval the time between two measurements of the WAL directory's size. The
   *     polls in between report the last measured size
   */
  public ServerPoller(
      ServerAccess server,
      List<OutboxWatch> outboxes,
      InstantSource clock,
      Duration walDirectoryInterval) {
    this(server, outboxes, clock, walDirectoryInterval, DEADLINE);
  }

  ServerPoller(
      ServerAccess server,
      List<OutboxWatch> outboxes,
      InstantSource clock,
      Duration walDirectoryInterval,
      Duration deadline) {
    this.server = server;
    this.store = new StoreProbe(server);
    this.outboxes = List.copyOf(outboxes);
    this.clock = clock;
    this.walDirectory = new WalDirectoryCache(walDirectoryInterval);
    this.deadline = deadline;
  }

  /** Makes the polls ignore the installations and inboxes in all other schemas. */
  public void restrictTo(String schema) {
    registry = new RegistryProbe(schema::equals);
  }

  /**
   * Polls once. A poll consists of several queries, called probes, whose results form a {@link
   * ServerSample}. If the probe that reads the slots fails, the poll returns no sample. The failure
   * of any other probe does not affect the rest of the sample.
   *
   * @param lags provides the age of the oldest WAL that a slot has not confirmed. An outbox row
   *     that is older than that WAL is taken to be published, and does not count as waiting
   */
  public Reading<ServerSample> poll(LagSource lags) {
    if (server.isStore()) {
      return store.poll(clock.instant());
    }
    try {
      return withinDeadline(connected(), current -> sample(current, lags));
    } catch (SQLException failure) {
      return SqlState.reading(failure);
    } catch (RuntimeException failure) { // For example, the password could not be read.
      return Reading.unknown(
          Reason.FAILED, "the poll failed: " + SqlState.withoutUrl(failure.toString()));
    } finally {
      dropIfClosed();
    }
  }

  /**
   * Writes a transactional logical decoding message to the WAL, on the connection of the last poll.
   * The polling thread must call it, between two polls.
   *
   * @param prefix the message's prefix
   * @param text its content
   * @return the message's LSN. The reading has no value on a standby, or if the last poll lost the
   *     connection
   */
  public Reading<Lsn> emit(String prefix, String text) {
    Session current = session;
    if (current == null) {
      return Reading.unknown(Reason.FAILED, "08003: there is no connection");
    }
    try {
      return withinDeadline(
          current, _ -> current.ask(open -> ServerProbes.emit(open, prefix, text)));
    } finally {
      dropIfClosed();
    }
  }

  private Session connected() throws SQLException {
    Session current = session;
    if (current == null) {
      current = Login.to(server);
      session = current;
    }
    return current;
  }

  /**
   * Runs {@code work}, and aborts the connection if the work exceeds the deadline, whatever the
   * work is waiting for. A statement's own timeouts are enforced by the server, so they do not help
   * if the server stops responding. This deadline is enforced by a timer in the monitor, so it
   * works even then.
   */
  private <T> Reading<T> withinDeadline(Session current, Probe<Reading<T>> work) {
    AtomicBoolean passed = new AtomicBoolean();
    Callable<?> abort =
        () -> {
          passed.set(true);
          current.connection().abort(Runnable::run); // Fails only if the connection is gone.
          return true;
        };
    Future<?> alarm = timer.schedule(abort, deadline.toMillis(), TimeUnit.MILLISECONDS);
    try {
      Reading<T> result = work.read(current);
      return passed.get()
          ? Reading.unknown(
              Reason.TIMED_OUT, "the poll took longer than %d s".formatted(deadline.toSeconds()))
          : result;
    } catch (SQLException failure) {
      return SqlState.reading(failure);
    } finally {
      alarm.cancel(false);
    }
  }

  private Reading<ServerSample> sample(Session current, LagSource lags) throws SQLException {
    Optional<String> hanging = lost.hanging(current);
    if (hanging.isPresent()) {
      close(current);
      return Reading.unknown(Reason.TIMED_OUT, hanging.get());
    }
    Instant now = clock.instant();
    Reading<PositionedSlots> slots = current.ask(new SlotsProbe());
    if (slots instanceof Reading.Unknown<PositionedSlots> unknown) {
      close(current);
      return Reading.unknown(unknown.reason(), unknown.detail());
    }
    PositionedSlots found = slots.value().orElseThrow();
    Surroundings around =
        new Surroundings(
            current.ask(ServerProbes::identity),
            current.ask(ServerProbes::settings),
            current.ask(ServerProbes::checkpoint),
            current.ask(ServerProbes::writers, "pg_read_all_stats"),
            current.ask(ServerProbes::prepared),
            current.ask(ServerProbes::statistics),
            current.ask(ServerProbes::archiver),
            walDirectory.reading(current, now),
            current.ask(ServerProbes::lacksStandbys),
            current.ask(ServerProbes::taskConnections));
    boolean standby = found.position().standby();
    Discovery registered = registry.read(current, standby);
    stayed.reset();
    Discovery discovery = standalone.addTo(registered, current, standby);
    List<OutboxSample> samples =
        new OutboxProbes(current, slot -> lag(slot, found, lags), stayed)
            .sample(outboxes, registry.outboxes());
    return Reading.known(
        new ServerSample(
            now,
            new ServerSample.Postgres(current.version(), found.position()),
            found.slots(),
            around,
            samples,
            Map.of(),
            discovery));
  }

  /**
   * Returns the age of the oldest WAL that a slot has not confirmed. To count the events that are
   * still waiting, a query compares this age with the current age of the outbox's rows. Both ages
   * must refer to the same moment, so this method measures the WAL's age at the current time, not
   * at the start of the poll.
   */
  private Optional<Duration> lag(String name, PositionedSlots slots, LagSource lags) {
    return slots.slots().stream()
        .filter(slot -> slot.name().equals(name))
        .findFirst()
        .map(slot -> slot.holds().confirmed())
        .flatMap(confirmed -> lags.lag(confirmed, slots.position().decodable(), clock.instant()));
  }

  private void dropIfClosed() {
    Session current = session;
    if (current != null && current.isClosed()) {
      close(current);
    }
  }

  private void close(Session current) {
    if (current.isClosed()) { // The connection broke, so its backend may still be running.
      lost.add(current.backend());
    }
    current.close();
    session = null;
    walDirectory.forget();
  }

  /** Closes the connection and stops the timer thread that enforces the deadline. */
  @Override
  public void close() {
    Session current = session;
    if (current != null) {
      close(current);
    }
    store.close();
    timer.shutdownNow();
  }
}
