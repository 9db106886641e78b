package org.outboxconnect.compatibility;

import java.nio.file.Path;
import java.util.List;

/**
 * Runs the monitor, released or current, inside the test's JVM. A process for each run would take
 * minutes in all.
 */
public interface LiveMonitor extends ReleasedClassLoader.Adapter {

  static LiveMonitor released(Release release) throws Exception {
    return ReleasedClassLoader.instantiate(
        List.of(release.monitorJar()), LiveMonitor.class, LiveMonitorAdapter.class);
  }

  static LiveMonitor current() {
    return new LiveMonitorAdapter();
  }

  /** Starts to poll, alert and serve, as the command {@code run} does. */
  Run start(Path configuration) throws Exception;

  /** A monitor that is running. */
  interface Run extends AutoCloseable {

    /** The port of its HTTP server. */
    int port();

    /** How often it has polled its server, or has tried to. */
    long polls();

    /** The line that the command {@code check} prints for the latest poll. */
    String checkLine() throws ReflectiveOperationException;

    @Override
    void close();
  }
}
