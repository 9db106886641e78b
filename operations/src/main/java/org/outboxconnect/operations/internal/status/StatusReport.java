package org.outboxconnect.operations.internal.status;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.cli.Times;

/** The rows and findings that {@code status} prints for any database. */
final class StatusReport {

  /** What the hints add to their commands. */
  String schemaOption = "";

  private final List<String> findings = new ArrayList<>();

  record OutboxRow(
      String outbox,
      String relay,
      List<String> connectors,
      List<String> instances,
      @Nullable Duration delay,
      long fallback,
      long parked,
      long quarantined,
      @Nullable String problemCode) {}

  record ConsumerRow(String consumer, long deadLetters, Instant oldest) {}

  static String option(String table) {
    return " --outbox " + TerminalText.shellWord(table);
  }

  void add(String finding) {
    findings.add(finding);
  }

  void note(boolean applies, String subject, String problem, String command) {
    if (applies) {
      add(
          "%s: %s. [Hint: `outboxctl %s%s`]"
              .formatted(subject, problem.replaceFirst("\\.$", ""), command, schemaOption));
    }
  }

  void noteNoRelay(String table) {
    add(
        "%s: no relay is polling it. [Hint: start the application that relays it, outboxctl relay, or the connector]"
            .formatted(table));
  }

  /** The delay includes the events that wait behind parked ones. */
  void noteDelay(OutboxRow status, Duration limit) {
    Duration delay = status.delay();
    String table = status.outbox();
    if (delay == null) {
      note(true, table, "the delay is unknown, because no relay reports its progress", "doctor");
    } else if (delay.compareTo(limit) > 0 && status.parked() > 0) {
      String waiting = "events have waited for %s, possibly behind the parked ones";
      note(true, table, waiting.formatted(Times.format(delay)), "parked list" + option(table));
    } else if (delay.compareTo(limit) > 0) {
      note(true, table, "the relay is %s behind".formatted(Times.format(delay)), "doctor");
    }
  }

  /** Under polling, the error that parked an event blocks only that event's aggregate. */
  void noteError(OutboxRow status, @Nullable String error) {
    note(
        error != null,
        status.outbox(),
        (status.parked() > 0
                ? "the last publish error was: "
                : "the relay is blocked by a publish error: ")
            + error,
        status.parked() > 0 ? "parked list" + option(status.outbox()) : "doctor");
  }

  /**
   * Prints everything.
   *
   * @param unchecked follows the message that nothing needs attention; null omits that message
   */
  ExitCode print(
      Output output,
      List<OutboxRow> outboxes,
      List<ConsumerRow> consumers,
      @Nullable String unchecked) {
    findings.replaceAll(output::advice);
    output.table("outboxes", outboxes);
    output.table("consumers", consumers);
    output.field("findings", findings);
    if (!output.isJson()) {
      findings.forEach(output::message);
      if (findings.isEmpty() && unchecked != null) {
        output.message(
            outboxes.isEmpty() ? "No dead letters." : "Nothing needs attention." + unchecked);
      }
    }
    return findings.isEmpty() ? ExitCode.OK : ExitCode.FINDINGS;
  }
}
