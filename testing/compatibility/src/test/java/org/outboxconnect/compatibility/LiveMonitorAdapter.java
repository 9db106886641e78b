package org.outboxconnect.compatibility;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;
import org.outboxconnect.monitor.internal.alert.Alerts;
import org.outboxconnect.monitor.internal.command.Main;
import org.outboxconnect.monitor.internal.config.ConfigLoader;
import org.outboxconnect.monitor.internal.config.MonitorConfig;
import org.outboxconnect.monitor.internal.http.MonitorServer;
import org.outboxconnect.monitor.internal.run.Monitor;

/** Loaded once per version of the monitor, so it may only use what all of them have. */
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
      Class<?> report = Class.forName(Main.class.getPackageName() + ".CheckReport");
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
