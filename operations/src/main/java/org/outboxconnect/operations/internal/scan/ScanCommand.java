package org.outboxconnect.operations.internal.scan;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.cli.Progress;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.cli.TextFile;
import org.outboxconnect.scan.internal.AdoptionReport;
import org.outboxconnect.scan.internal.DualWrite;
import org.outboxconnect.scan.internal.Scan;
import org.outboxconnect.scan.internal.ScanException;
import org.outboxconnect.scan.internal.SourceTree;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code scan}. */
@Command(
    name = "scan",
    description = {
      "Find dual writes in source code: messages that are published beside a database write.",
      "Reads Java, and by patterns Python, JavaScript, TypeScript, Kotlin and Go. A comment with "
          + Scan.SUPPRESSION
          + " on or above a line suppresses it. Exits with 1 if any remain, or if a file could not be scanned."
    })
public final class ScanCommand extends Subcommand {

  private static final Path STANDARD_OUTPUT = Path.of("-");

  @Parameters(paramLabel = "DIR", description = "The root of the source tree.")
  private Path directory = Path.of(".");

  @Option(
      names = "--sarif",
      paramLabel = "FILE",
      arity = "0..1",
      fallbackValue = "-",
      description = "Write SARIF 2.1.0 to the file, or to standard output.")
  private @Nullable Path sarif;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      arity = "0..1",
      fallbackValue = "-",
      description = "Write a Markdown adoption summary to the file, or to standard output.")
  private @Nullable Path report;

  @Override
  protected ExitCode run(Context context) throws IOException {
    if (sarif != null && sarif.equals(report)) {
      throw CommandException.usage(
          "--sarif and --report have the same destination", "give each a file");
    }
    Output output = context.output();
    Scan scan = scan(output);
    if (scan.files() == 0 && scan.skipped().isEmpty()) {
      throw CommandException.usage(
          "[%s] has no source files".formatted(directory),
          "scan reads Java, Kotlin, Python, JavaScript, TypeScript and Go");
    }
    scan.skipped()
        .forEach(
            (file, reason) -> output.warning("%s was not scanned: %s.".formatted(file, reason)));
    if (!STANDARD_OUTPUT.equals(sarif) && !STANDARD_OUTPUT.equals(report)) {
      print(scan, output);
    }
    if (sarif != null) {
      write(sarif, Sarif.of(scan), output);
    }
    if (report != null) {
      write(report, AdoptionReport.of(scan), output);
    }
    return scan.dualWrites().isEmpty() && scan.skipped().isEmpty()
        ? ExitCode.OK
        : ExitCode.FINDINGS;
  }

  private Scan scan(Output output) throws IOException {
    try {
      SourceTree tree = new SourceTree(directory);
      try (Progress progress = output.progress("Scanning", tree.size())) {
        return Scan.of(tree, ScanCommand::read, () -> progress.advance(1));
      }
    } catch (ScanException refused) {
      throw CommandException.usage(String.valueOf(refused.getMessage()), refused.hint());
    }
  }

  private static String read(Path file) throws IOException {
    return TextFile.decode(Files.readAllBytes(file));
  }

  private void print(Scan scan, Output output) {
    output.field("dual_writes", scan.dualWrites());
    output.field("suppressed", scan.suppressed());
    if (!output.isJson()) {
      for (DualWrite each : scan.dualWrites()) {
        output.message(
            "%s:%d: %s: %s"
                .formatted(
                    directory.resolve(each.file()).normalize(),
                    each.line(),
                    each.confidence(),
                    each.reason()));
        output.message("    " + each.replacement());
      }
    }
    output.message(
        "%d dual write(s) in %d files; %d suppressed."
                .formatted(scan.dualWrites().size(), scan.files(), scan.suppressed().size())
            + (scan.skipped().isEmpty()
                ? ""
                : " %d could not be scanned.".formatted(scan.skipped().size())));
  }

  private static void write(Path file, String text, Output output) {
    if (file.equals(STANDARD_OUTPUT)) {
      output.verbatim(text);
      return;
    }
    try {
      Files.writeString(file, text);
    } catch (IOException failure) {
      throw CommandException.usage(
          "Cannot write [%s]".formatted(file), "give a file in a writable directory");
    }
  }
}
