package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.JavaCommand;
import org.outboxconnect.stack.process.Wait;

/** Checks that the current monitor reads the released monitor's files in full. */
final class MonitorFiles {

  private static final String SLOT = "idle";

  private MonitorFiles() {}

  /** Only loads the example, and so contacts none of its hosts. */
  static void checkExampleConfiguration(Release release, Path folder) throws Exception {
    String example = Files.readString(release.path("replication-slot-monitor/example.yaml"));
    for (MatchResult secret :
        Pattern.compile("/etc/outbox/secrets/(\\S+)").matcher(example).results().toList()) {
      Files.writeString(folder.resolve(secret.group(1)), "http://127.0.0.1/" + secret.group(1));
    }
    Path file =
        Files.writeString(
            folder.resolve("example.yaml"),
            example.replace("/etc/outbox/secrets", folder.toString()));

    Map<String, String> released = Monitor.released(release).settings(file);

    assertThat(released).containsEntry(".servers[0].name", "orders");
    assertThat(Monitor.current().settings(file)).containsAllEntriesOf(released);
  }

  /** The current monitor runs as a process on the released file and must continue its history. */
  static void checkHistory(Release release, Database admin, Path folder) throws Exception {
    admin.execute("SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(SLOT));
    String url = url(Worker.DATABASE);
    Path file = folder.resolve("orders.history");
    Instant now = Instant.now().truncatedTo(ChronoUnit.MINUTES);
    Monitor released = Monitor.released(release);
    for (int minutesAgo = 60; minutesAgo >= 20; minutesAgo -= 20) {
      admin.execute("CREATE TABLE wal_%d AS SELECT generate_series(1, 1000)".formatted(minutesAgo));
      released.record(file, url, now.minus(Duration.ofMinutes(minutesAgo)));
    }
    long[] minutes = released.minuteBytes(file);
    assertThat(Arrays.stream(minutes).sum()).as("WAL bytes in the released history").isPositive();

    runMonitor(Current.monitorJar(), url, SLOT, folder);

    Monitor current = Monitor.current();
    assertThat(current.minuteBytes(file)).startsWith(minutes).hasSizeGreaterThan(minutes.length);
    assertThat(current.slotAges(file, url, SLOT, now.plus(Duration.ofHours(1))))
        .containsOnly(Duration.ofHours(2));
  }

  static String url(String database) {
    return "jdbc:postgresql://%s:%d/%s"
        .formatted(Servers.postgres().host(), Servers.postgres().port(), database);
  }

  /** Runs a monitor as role watcher until it has seen the slot, and returns its metrics. */
  private static String runMonitor(Path jar, String url, String slot, Path folder)
      throws Exception {
    String address = "127.0.0.1:" + FreePorts.next();
    Map<String, String> environment =
        Map.of(
            "OUTBOX_MONITOR_LISTEN",
            address,
            "OUTBOX_MONITOR_HISTORY_DIRECTORY",
            folder.toString(),
            "OUTBOX_MONITOR_SERVERS_0_NAME",
            "orders",
            "OUTBOX_MONITOR_SERVERS_0_URL",
            url,
            "OUTBOX_MONITOR_SERVERS_0_USER",
            "watcher",
            "OUTBOX_MONITOR_SERVERS_0_PASSWORD_FILE",
            Files.writeString(folder.resolve("password"), Database.PASSWORD).toString());
    List<String> command =
        JavaCommand.of(jar.toAbsolutePath().toString(), mainClass(jar)).arguments("run");
    HttpClient http = HttpClient.newHttpClient();
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + address + "/metrics")).build();
    Callable<String> metrics =
        () -> http.send(request, HttpResponse.BodyHandlers.ofString()).body();
    try (ChildProcess monitor =
        ChildProcess.start("monitor", command, environment, folder, folder.resolve("log"))) {
      Wait.require(
          "the monitor's first poll",
          UpgradeIT.TIMEOUT,
          () -> !monitor.isAlive() || metrics.call().contains("slot=\"" + slot + "\""));
      assertThat(monitor.isAlive()).as("monitor is running: %s", monitor.logTail(10)).isTrue();
      String result = metrics.call();
      monitor.stop(UpgradeIT.TIMEOUT); // saves the history
      return result;
    }
  }

  private static String mainClass(Path jar) throws IOException {
    try (JarFile file = new JarFile(jar.toFile())) {
      return file.getManifest().getMainAttributes().getValue(Attributes.Name.MAIN_CLASS);
    }
  }
}
