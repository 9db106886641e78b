package org.outboxconnect.it.monitor;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.WorkFolder;

/** The installed Prometheus and Alertmanager with the files of deploy/, on loopback. */
final class Prometheus implements AutoCloseable {

  private static final Path DEPLOY = CdcPipeline.root().resolve("deploy");
  private static final String EXAMPLE_RECEIVER = "http://127.0.0.1:5001/";

  private final String address = "127.0.0.1:" + FreePorts.next();
  private final HttpClient client = HttpClient.newHttpClient();
  private final List<ChildProcess> processes = new ArrayList<>();

  /** Prometheus alone, which evaluates the rules and notifies nobody. */
  Prometheus(WorkFolder work, MonitorProgram monitor) throws IOException {
    startPrometheus(work, monitor, "");
  }

  Prometheus(WorkFolder work, MonitorProgram monitor, Receiver notifications) throws IOException {
    String alertmanager = "127.0.0.1:" + FreePorts.next();
    String routes = Files.readString(DEPLOY.resolve("alertmanager/alertmanager.yml"));
    if (!routes.contains(EXAMPLE_RECEIVER)) {
      throw new IllegalStateException("alertmanager.yml no longer posts to " + EXAMPLE_RECEIVER);
    }
    Files.writeString(
        work.folder("prometheus").resolve("alertmanager.yml"),
        routes.replace(EXAMPLE_RECEIVER, notifications.url()));
    start(
        work,
        "prometheus-alertmanager",
        "--config.file=alertmanager.yml",
        "--storage.path=alerts",
        "--web.listen-address=" + alertmanager,
        "--cluster.listen-address=");
    startPrometheus(
        work,
        monitor,
        "alerting: {alertmanagers: [{static_configs: [{targets: ['%s']}]}]}"
            .formatted(alertmanager));
  }

  private void startPrometheus(WorkFolder work, MonitorProgram monitor, String alerting)
      throws IOException {
    Files.writeString(
        work.folder("prometheus").resolve("prometheus.yml"),
        """
        global: {scrape_interval: 15s, evaluation_interval: 15s}
        rule_files: ['%s']
        %s
        scrape_configs: [{job_name: outbox-monitor, static_configs: [{targets: ['%s']}]}]
        """
            .formatted(DEPLOY.resolve("prometheus/*.rules.yml"), alerting, monitor.address()));
    start(
        work,
        "prometheus",
        "--config.file=prometheus.yml",
        "--storage.tsdb.path=series",
        "--web.listen-address=" + address);
  }

  private void start(WorkFolder work, String... command) {
    processes.add(
        ChildProcess.start(
            command[0],
            List.of(command),
            Map.of(),
            work.folder("prometheus"),
            work.log(command[0])));
  }

  /** The labels of each series that an instant query returns. */
  List<JsonNode> query(String expression) throws IOException, InterruptedException {
    URI uri =
        URI.create(
            "http://%s/api/v1/query?query=%s"
                .formatted(address, URLEncoder.encode(expression, StandardCharsets.UTF_8)));
    HttpRequest request = HttpRequest.newBuilder(uri).timeout(Duration.ofSeconds(30)).build();
    String body = client.send(request, BodyHandlers.ofString()).body();
    JsonNode answer = Receiver.JSON.readTree(body);
    if (!answer.path("status").asText().equals("success")) {
      throw new IOException(body);
    }
    return answer.findValues("metric");
  }

  @Override
  public void close() {
    processes.forEach(ChildProcess::close);
  }
}
