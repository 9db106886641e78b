package org.outboxconnect.operations.internal.check;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.outboxconnect.operations.config.ConnectorCheck;
import org.outboxconnect.operations.config.Finding;
import org.outboxconnect.operations.config.Severity;
import org.outboxconnect.operations.config.UnreadableConnectorException;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.cli.TextFile;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code config check}. */
@Command(
    name = "check",
    description = {
      "Find connector settings that lose, corrupt, reorder or block events.",
      "It contacts no server. Errors give exit code 1; warnings do not."
    })
public final class CheckCommand extends Subcommand {

  @Parameters(
      arity = "1..*",
      paramLabel = "FILE",
      description =
          "Connector JSON, properties or Strimzi YAML. Several connectors are also checked against each other. Each file may have up to 4 MiB, 100,000 keys and values, and 200 connectors of 1,000 keys each. A setting may list 1,000 entries. The encoding is UTF-8, or UTF-16 with a byte order mark. Other documents are skipped.")
  private List<Path> files = new ArrayList<>();

  @Option(
      names = "--worker",
      paramLabel = "FILE",
      description = "All properties of the worker. If repeated, later files override earlier ones.")
  private List<Path> workerFiles = new ArrayList<>();

  @Option(
      names = "--separately",
      description = "The files are alternatives: do not check them against each other.")
  private boolean separately;

  /**
   * One finding, as the command reports it.
   *
   * @param source the name of the file that the finding is about; empty if the finding concerns
   *     several files
   */
  public record Row(
      String source, String severity, String rule, String key, String message, String fix) {

    static Row of(String source, Finding finding) {
      String severity = finding.severity() == Severity.REFUSED ? "error" : "warning";
      return new Row(
          source, severity, finding.rule(), finding.key(), finding.message(), finding.hint());
    }

    String line() {
      return "%s%s %s: %s. [Hint: %s]"
          .formatted(source.isEmpty() ? "" : source + ": ", severity, rule, message, fix);
    }
  }

  @Override
  protected ExitCode run(Context context) {
    Output output = context.output();
    Map<String, String> connectors = connectors(output);
    List<Row> rows = check(connectors);
    long errors = rows.stream().filter(row -> row.severity().equals("error")).count();
    output.field("connectors", connectors.keySet());
    output.field("findings", rows);
    if (!output.isJson()) {
      rows.forEach(row -> output.message(row.line()));
    }
    output.message(
        "Connectors: %d, errors: %d, warnings: %d."
            .formatted(connectors.size(), errors, rows.size() - errors));
    return errors > 0 ? ExitCode.FINDINGS : ExitCode.OK;
  }

  private Map<String, String> connectors(Output output) {
    Map<String, String> connectors = new LinkedHashMap<>();
    List<Path> skipped = new ArrayList<>();
    for (Path file : files) {
      Map<String, String> found = ConnectorFiles.read(file);
      connectors.putAll(found);
      if (found.isEmpty()) {
        skipped.add(file);
      }
    }
    if (connectors.isEmpty()) {
      throw CommandException.usage(
          "%s contains no connector".formatted(skipped),
          "give JSON or properties with connector.class, or a KafkaConnector resource; worker properties go after --worker");
    }
    skipped.forEach(
        file -> output.warning("Skipped [%s], which contains no connector.".formatted(file)));
    return connectors;
  }

  private List<Row> check(Map<String, String> connectors) {
    Map<String, String> worker = new HashMap<>();
    workerFiles.forEach(
        file -> worker.putAll(ConnectorFiles.properties(file, TextFile.read(file))));
    List<Row> rows = new ArrayList<>();
    connectors.forEach((source, json) -> {
      try {
        (workerFiles.isEmpty() ? ConnectorCheck.check(json) : ConnectorCheck.check(json, worker))
            .stream()
                .sorted(Comparator.comparing(Finding::severity))
                .forEach(finding -> rows.add(Row.of(source, finding)));
      } catch (UnreadableConnectorException e) {
        throw CommandException.usage(
            "[%s]: %s".formatted(source, e.hinted().problem()),
            "write one JSON object of up to 1,000 keys, without comments or trailing commas");
      }
    });
    if (!separately) {
      ConnectorCheck.checkTogether(connectors, Optional.empty())
          .forEach(finding -> rows.add(Row.of("", finding)));
    }
    return rows;
  }
}
