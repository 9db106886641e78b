package org.outboxconnect.compatibility;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * What a tool says about an installation.
 *
 * @param facts what a script can rely on, without wording, times and positions. Each begins with
 *     its source, as in {@code doctor.exit=1}, {@code doctor.findings[no-relay].severity=error},
 *     {@code status.outboxes: ARRAY}, {@code check=OK} and {@code metric outbox_monitor_up{…}}
 * @param text the output as it was printed
 */
record ToolOutput(Set<String> facts, String text) {

  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final ObjectMapper JSON = new ObjectMapper();

  /** The fields that identify an element of an array. */
  private static final List<String> KEYS =
      List.of("rule", "finding", "probe", "outbox", "table", "consumer", "connector", "slot");

  /** Free text, which may come and go. */
  private static final Set<String> PROSE = Set.of("messages", "warnings");

  /** A name or a code, as opposed to a sentence, a time or a position. */
  private static final Pattern WORD = Pattern.compile("[\\p{Alpha}_./-]+");

  /** The fields whose values are stable although they are not such words. */
  private static final Pattern STABLE =
      Pattern.compile(
          ".*\\.(subject|connectors\\[]|schema_version|fallback|parked|quarantined|dead_letters"
              + "|kept_rows|parked_events|quarantined_events|publish_errors)");

  /** The metrics whose values are states. A state set has a label with its own name. */
  private static final Pattern STATE =
      Pattern.compile(
          "(\\w+)\\{.*\\b\\1=.*|outbox_(finding_severity|\\w+_success|monitor_up)\\{.*");

  static ToolOutput of(Outboxctl outboxctl, String command) throws Exception {
    Outboxctl.Result result = outboxctl.run(command + " --output json");
    Set<String> facts = new TreeSet<>(Set.of(command + ".exit=" + result.exitCode()));
    collect(command, JSON.readTree(result.out()), facts);
    return new ToolOutput(facts, result.out() + result.err());
  }

  static ToolOutput of(LiveMonitor.Run monitor) throws Exception {
    String line = monitor.checkLine();
    Set<String> facts = new TreeSet<>(Set.of("check=" + line.substring(0, line.indexOf(' '))));
    JsonNode status = JSON.readTree(get(monitor, "/api/v1/slots"));
    collect("monitor", status, facts);
    get(monitor, "/metrics")
        .lines()
        .filter(sample -> sample.startsWith("outbox_"))
        .map(sample -> sample.replaceFirst("\\bversion=\"[^\"]*\"", "version"))
        .map(sample -> STATE.matcher(sample).matches() ? sample : sample.replaceFirst(" \\S+$", ""))
        .forEach(sample -> facts.add("metric " + sample));
    return new ToolOutput(facts, line + "\n" + status.path("findings"));
  }

  private static String get(LiveMonitor.Run monitor, String path)
      throws IOException, InterruptedException {
    URI uri = URI.create("http://127.0.0.1:" + monitor.port() + path);
    return HTTP.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
        .body();
  }

  /** Adds the path of each value, and its type unless it is null, and the value if it is stable. */
  private static void collect(String path, JsonNode value, Set<String> facts) {
    facts.add(path);
    if (value.isNull()) {
      return;
    }
    facts.add(path + ": " + value.getNodeType());
    if (value.isArray()) {
      if (path.equals("status.findings")) {
        // They are sentences without a rule, so only their number can be compared.
        IntStream.rangeClosed(1, value.size()).forEach(count -> facts.add(path + ">=" + count));
      }
      value.forEach(element -> collect(path + "[" + key(element) + "]", element, facts));
    } else if (value.isObject()) {
      for (Map.Entry<String, JsonNode> field : value.properties()) {
        if (!PROSE.contains(field.getKey())) {
          collect(path + "." + field.getKey(), field.getValue(), facts);
        }
      }
    } else if (WORD.matcher(value.asText()).matches() || STABLE.matcher(path).matches()) {
      facts.add(path + "=" + value.asText());
    }
  }

  private static String key(JsonNode element) {
    return KEYS.stream()
        .filter(element::hasNonNull)
        .map(key -> element.get(key).asText())
        .findFirst()
        .orElse("");
  }

  boolean has(String fact) {
    return facts.contains(fact);
  }
}
