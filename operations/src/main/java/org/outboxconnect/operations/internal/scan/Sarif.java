package org.outboxconnect.operations.internal.scan;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import org.outboxconnect.operations.internal.cli.Json;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.scan.internal.DualWrite;
import org.outboxconnect.scan.internal.Scan;

/**
 * Formats the dual writes that {@code outboxctl scan} has found as SARIF 2.1.0, the format in which
 * code review tools read the results of static analysis. Paths are relative to the scanned
 * directory.
 */
final class Sarif {

  private Sarif() {}

  static String of(Scan scan) {
    ObjectNode log = Json.MAPPER.createObjectNode().put("version", "2.1.0");
    ObjectNode run = log.putArray("runs").addObject();
    ArrayNode rules = run.withObject("/tool/driver").put("name", "outboxctl").putArray("rules");
    for (DualWrite.Rule rule : DualWrite.Rule.values()) {
      rules.addObject().put("id", rule.id()).putObject("shortDescription").put("text", rule.risk());
    }
    ArrayNode results = run.putArray("results");
    scan.dualWrites().forEach(each -> add(results, each));
    scan.suppressed()
        .forEach(each ->
            add(results, each).putArray("suppressions").addObject().put("kind", "inSource"));
    return Output.pretty(log) + "\n";
  }

  private static ObjectNode add(ArrayNode results, DualWrite finding) {
    boolean candidate = finding.confidence().equals("candidate");
    ObjectNode result =
        results
            .addObject()
            .put("ruleId", finding.rule())
            .put("level", candidate ? "warning" : "error");
    result
        .putObject("message")
        .put(
            "text",
            (candidate ? "Candidate: " : "") + finding.reason() + " " + finding.replacement());
    ObjectNode location = result.putArray("locations").addObject().putObject("physicalLocation");
    String uri =
        URLEncoder.encode(finding.file(), StandardCharsets.UTF_8)
            .replace("%2F", "/")
            .replace("+", "%20");
    location.putObject("artifactLocation").put("uri", uri);
    location.putObject("region").put("startLine", finding.line());
    return result;
  }
}
