package org.outboxconnect.monitor.internal.http;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.time.InstantSource;
import java.util.function.BooleanSupplier;
import org.outboxconnect.diagnosis.internal.status.StatusBoard;
import org.outboxconnect.monitor.internal.config.MonitorConfig;

/** Starts the monitor's HTTP server for tests. */
public final class Servers {

  private Servers() {}

  /** Binds the address and starts serving. */
  public static MonitorServer start(
      MonitorConfig.Listen listen,
      StatusBoard board,
      BooleanSupplier alive,
      PrometheusRegistry registry,
      InstantSource clock) {
    MonitorServer server = MonitorServer.bind(listen);
    server.serve(board, alive, registry, clock);
    return server;
  }
}
