package org.outboxconnect.compatibility;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import org.outboxconnect.monitor.alert.Alerts;
import org.outboxconnect.monitor.config.ConfigLoader;
import org.outboxconnect.monitor.config.MonitorConfig;
import org.outboxconnect.monitor.http.MonitorServer;
import org.outboxconnect.monitor.run.Monitor;
import org.outboxconnect.monitor.status.MonitorStatus;
import org.outboxconnect.monitor.status.ServerStatus;
import org.outboxconnect.monitor.verdict.Thresholds;

/** Loaded once per version of the monitor, so it may only use released API. */
public final class LiveMonitorAdapter implements LiveMonitor {

  @Override
  public Class<?> productClass() {
    return Monitor.class;
  }

  @Override
  public Run start(Path configuration) {
    InstantSource clock = InstantSource.system();
    MonitorConfig config = ConfigLoader.load(configuration, Map.of());
    PrometheusRegistry registry = new PrometheusRegistry();
    MonitorServer server = MonitorServer.bind(config.listen());
    Alerts alerts = new Alerts(config.webhooks(), clock, config.externalUrl(), config.thresholds());
    Monitor monitor = Monitor.start(config, clock);
    alerts.registerIn(registry);
    server.serve(monitor.board(), monitor::isAlive, registry, clock);
    monitor.onStatus(alerts::accept);
    return new Parts(config, server, alerts, monitor);
  }

  private record Parts(MonitorConfig config, MonitorServer server, Alerts alerts, Monitor monitor)
      implements Run {

    @Override
    public int port() {
      return server.port();
    }

    @Override
    public long polls() {
      ServerStatus status = monitor.board().get().servers().get(0);
      return Math.max(status.polls(), status.failedPolls());
    }

    /** The command would start a monitor of its own, which has no history. */
    @Override
    public String checkLine() throws ReflectiveOperationException {
      Class<?> report = Class.forName("org.outboxconnect.monitor.command.CheckReport");
      Method of =
          report.getDeclaredMethod("of", MonitorStatus.class, Thresholds.class, String.class);
      Method line = report.getDeclaredMethod("line");
      of.setAccessible(true);
      line.setAccessible(true);
      return (String)
          line.invoke(of.invoke(null, monitor.board().get(), config.thresholds(), null));
    }

    @Override
    public void close() {
      monitor.close();
      alerts.close();
      server.close();
    }
  }
}
