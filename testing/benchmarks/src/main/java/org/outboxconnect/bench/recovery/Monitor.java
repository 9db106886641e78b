package org.outboxconnect.bench.recovery;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.Wait;

/** The packaged monitor of one database, with its default settings and recommended heap. */
final class Monitor implements AutoCloseable {

  private final int port = FreePorts.next();
  private final ChildProcess process;

  Monitor(Path root, PostgresServer server, String database) {
    List<String> command =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx32m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:+ExitOnOutOfMemoryError",
            "-jar",
            "replication-slot-monitor/target/replication-slot-monitor.jar",
            "--url",
            "postgres://%s@%s:%d/%s"
                .formatted(server.user(), server.host(), server.port(), database));
    Map<String, String> environment =
        Map.of("PGPASSWORD", server.password(), "OUTBOX_MONITOR_LISTEN", "127.0.0.1:" + port);
    Path log = root.resolve("testing/benchmarks/target/monitor.log");
    process = ChildProcess.start("monitor", command, environment, root, log);
  }

  void requireRunning() {
    Wait.require(
        "the monitor to listen; see " + process.logFile(),
        Duration.ofSeconds(30),
        () -> process.isAlive() && !FreePorts.isFree(port));
  }

  @Override
  public void close() {
    process.close();
  }
}
