package org.outboxconnect.monitor.internal.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.diagnosis.internal.forecast.Limits;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig;
import org.outboxconnect.monitor.internal.config.MonitorConfig;
import org.outboxconnect.monitor.internal.config.Selections;
import org.outboxconnect.monitor.internal.config.ServerConfig;
import org.outboxconnect.stack.process.Wait;

/** A poll that outlives the patience of the monitor that is being closed. */
@Tag("extended") // a connection attempt takes five seconds
class MonitorCloseIT {

  private static final Duration GENEROUS = Duration.ofSeconds(60);
  private static final String THREAD = "outbox-monitor-silent";

  @TempDir private Path folder;
  private final Queue<String> logged = new ConcurrentLinkedQueue<>();

  @Test
  void should_meet_nothing_that_is_closed_already() throws Exception {
    Logger logger = Logger.getLogger("org.outboxconnect");
    Handler handler = handler();
    logger.addHandler(handler);
    List<Socket> connections = new ArrayList<>(); // kept, so that nobody collects and closes them
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      Monitor monitor = Monitor.start(config(silent.getLocalPort()), InstantSource.system());
      Wait.require("the poll", GENEROUS, () -> connections.add(silent.accept()));
      monitor.close();
      assertThat(isRunning()).as("the poll hangs longer than close() waits").isTrue();
      assertThatThrownBy(() -> HistoryFolder.at(folder))
          .as("the folder is still the running poll's")
          .isInstanceOf(StartException.class);
      Wait.require("the end of the poll", GENEROUS, () -> !isRunning());
      HistoryFolder.at(folder).close();
    } finally {
      logger.removeHandler(handler);
    }
    assertThat(logged).isNotEmpty().noneMatch(text -> text.contains("Internal error"));
  }

  private static boolean isRunning() {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(thread -> thread.getName().equals(THREAD));
  }

  private MonitorConfig config(int port) {
    return new MonitorConfig(
        new MonitorConfig.Listen("127.0.0.1", 0),
        Duration.ofHours(1),
        folder,
        Thresholds.DEFAULTS,
        List.of(
            new ServerConfig(
                "silent",
                new ServerAccess("jdbc:postgresql://127.0.0.1:%d/x".formatted(port), "x", () -> ""),
                Selections.ALL,
                List.of(),
                Limits.UNKNOWN,
                Duration.ofSeconds(60),
                null)),
        List.of(
            new ConnectClusterConfig(
                "main",
                List.of(URI.create("http://127.0.0.1:1")),
                null,
                List.of(new ConnectClusterConfig.Watched("c", "silent", "outbox")),
                null,
                List.of())),
        List.of(),
        URI.create("http://monitor"));
  }

  private Handler handler() {
    return new Handler() {
      @Override
      public void publish(LogRecord entry) {
        logged.add(entry.getMessage());
      }

      @Override
      public void flush() {}

      @Override
      public void close() {}
    };
  }
}
