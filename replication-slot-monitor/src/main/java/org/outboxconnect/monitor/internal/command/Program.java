package org.outboxconnect.monitor.internal.command;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.monitor.internal.alert.Alerts;
import org.outboxconnect.monitor.internal.config.MonitorConfig;
import org.outboxconnect.monitor.internal.config.ServerConfig;
import org.outboxconnect.monitor.internal.http.ListenException;
import org.outboxconnect.monitor.internal.http.MonitorServer;
import org.outboxconnect.monitor.internal.run.Monitor;

/** Starts the monitor's components for a command. Tests override its methods. */
class Program {

  private static final Logger LOG = System.getLogger(Program.class.getName());

  /**
   * How long {@link #poll} waits for the servers' results, in addition to one poll interval. This
   * is longer than the monitor's timeouts for connecting to a server and for polling it.
   */
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(20);

  private final InstantSource clock = InstantSource.system();

  /** Prints the current status, once or repeatedly, and returns an exit code. */
  @FunctionalInterface
  interface Report {
    int print(Supplier<MonitorStatus> status) throws InterruptedException;
  }

  /**
   * Starts polling, and runs the report as soon as every server has been polled {@code polls}
   * times, has failed or has timed out.
   */
  int poll(MonitorConfig config, int polls, Report report) throws InterruptedException {
    LogLine.silence(); // No log is needed, because the report shows every failure.
    try (Monitor monitor = Monitor.start(config, clock)) {
      CountDownLatch ready = new CountDownLatch(1);
      Consumer<MonitorStatus> listener =
          status -> {
            if (status.servers().stream()
                .allMatch(s -> s.polls() >= polls || s.failedPolls() > 0)) {
              ready.countDown();
            }
          };
      monitor.onStatus(listener);
      listener.accept(monitor.board().get());
      boolean _ =
          ready.await(config.pollInterval().plus(POLL_TIMEOUT).toMillis(), TimeUnit.MILLISECONDS);
      return report.print(monitor.board());
    }
  }

  /**
   * Polls the database servers, answers HTTP requests and sends alerts until the JVM shuts down.
   * Returns an {@link ExitCode}.
   */
  int serve(MonitorConfig config, Console console) {
    LogLine.toStandardError();
    try (ShutdownHook shutdown = new ShutdownHook()) {
      serve(config, shutdown);
      return ExitCode.GOOD;
    } catch (ListenException refused) {
      console.err().println(refused.getMessage());
      return ExitCode.NOT_SERVING;
    }
  }

  private void serve(MonitorConfig config, ShutdownHook shutdown) {
    PrometheusRegistry registry = new PrometheusRegistry();
    // Bind the HTTP address first. If another instance of the monitor already listens there, this
    // instance then fails before it polls a server, sends an alert or writes anything.
    try (MonitorServer server = MonitorServer.bind(config.listen());
        Alerts alerts =
            new Alerts(config.webhooks(), clock, config.externalUrl(), config.thresholds());
        Monitor monitor = Monitor.start(config, clock)) {
      alerts.registerIn(registry);
      server.serve(monitor.board(), monitor::isAlive, registry, clock);
      monitor.onStatus(alerts::accept);
      LOG.log(
          Level.INFO,
          "Monitoring {0}; listening on {1}, port {2}",
          config.servers().stream().map(ServerConfig::name).toList(),
          config.listen().host(),
          Integer.toString(server.port()));
      shutdown.await();
    }
  }
}
