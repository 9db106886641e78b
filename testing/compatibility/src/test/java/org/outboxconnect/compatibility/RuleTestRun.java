package org.outboxconnect.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** Runs one of a release's promtool test files against the rules of the working tree. */
final class RuleTestRun {

  static final String FOLDER = "deploy/prometheus/";
  static final String ALERTS = "outbox-alerts.rules.yml";

  private static final ObjectMapper JSON = new ObjectMapper();

  /** Each released alert that has fired at a time when no current one with its labels did. */
  private static final String UNMATCHED =
      """
      count_over_time((
        ALERTS{alertstate="firing", rules="released"} unless ignoring (rules) ALERTS{alertstate="firing", rules=""}
      )[%dm:%s])
      """;

  record Result(int exitCode, String output) {}

  private final Release release;
  private final Path folder;
  private final ObjectNode tests;
  private final ArrayNode ruleFiles = JSON.createArrayNode();

  RuleTestRun(Release release, String testFile, Path folder) throws IOException {
    this.release = release;
    this.folder = folder;
    tests = parse(Files.readString(release.path(FOLDER + "tests/" + testFile)));
  }

  /** Checks the release's own expectations, except for the wording of annotations. */
  Result checkExpectations() throws IOException {
    for (JsonNode file : tests.get("rule_files")) {
      addRules(parse(Files.readString(Current.path(FOLDER + "tests/" + file.asText()))));
    }
    remove(tests, "exp_annotations");
    return run();
  }

  /**
   * Evaluates the released and the given alert rules side by side, and compares their alerts at
   * every step. The release's expectations are weaker: most only count alerts by name and severity.
   */
  Result compareAlerts(String currentRules) throws IOException {
    addRules(parse(currentRules));
    addRules(releasedRules());
    for (JsonNode each : tests.get("tests")) {
      ObjectNode test = (ObjectNode) each;
      long minutes =
          test.findValuesAsText("eval_time").stream()
              .mapToLong(time -> Duration.parse("PT" + time).toMinutes())
              .max()
              .orElseThrow();
      addDefaultThresholds(test, minutes);
      test.remove("alert_rule_test");
      test.putArray("promql_expr_test")
          .addObject()
          .put("eval_time", minutes + "m")
          .put("expr", UNMATCHED.formatted(minutes + 1, tests.get("evaluation_interval").asText()))
          .putArray("exp_samples");
    }
    return run();
  }

  /**
   * Renames the recorded series and labels the alerts, to keep both apart from the current ones.
   */
  private ObjectNode releasedRules() throws IOException {
    ObjectNode rules =
        parse(Files.readString(release.path(FOLDER + ALERTS)).replace(":held", ":released"));
    for (JsonNode group : rules.get("groups")) {
      ((ObjectNode) group).put("name", "released " + group.get("name").asText());
    }
    for (JsonNode alert : rules.findParents("alert")) {
      alert.withObjectProperty("labels").put("rules", "released");
    }
    return rules;
  }

  /** Adds the gauges that only the current monitor exports, and that the current rules prefer. */
  private static void addDefaultThresholds(ObjectNode test, long minutes) {
    Duration interval = Duration.parse("PT" + test.get("interval").asText());
    long steps = Duration.ofMinutes(minutes).dividedBy(interval);
    for (String level : List.of("warning", "critical")) {
      Duration limit =
          level.equals("warning")
              ? Thresholds.DEFAULTS.exhaustionWarning()
              : Thresholds.DEFAULTS.exhaustionCritical();
      test.withArrayProperty("input_series")
          .addObject()
          .put("series", "outbox_monitor_exhaustion_%s_seconds{server=\"main\"}".formatted(level))
          .put("values", "%d+0x%d".formatted(limit.toSeconds(), steps));
    }
  }

  private void addRules(ObjectNode rules) throws IOException {
    remove(rules, "annotations");
    ruleFiles.add(write("rules-%d.yml".formatted(ruleFiles.size()), rules).toString());
  }

  private Result run() throws IOException {
    tests.set("rule_files", ruleFiles);
    Process promtool =
        new ProcessBuilder("promtool", "test", "rules", write("tests.yml", tests).toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(promtool.getInputStream().readAllBytes(), UTF_8);
    return new Result(promtool.onExit().join().exitValue(), output);
  }

  /** Writes JSON, which is also YAML. */
  private Path write(String name, JsonNode content) throws IOException {
    return Files.writeString(folder.resolve(name), content.toPrettyString());
  }

  private static void remove(JsonNode document, String field) {
    document.findParents(field).forEach(parent -> ((ObjectNode) parent).remove(field));
  }

  static ObjectNode parse(String yaml) {
    LoadSettings settings = LoadSettings.builder().setMaxAliasesForCollections(1000).build();
    return JSON.valueToTree(new Load(settings).loadFromString(yaml));
  }
}
