package org.outboxconnect.operations.internal.undelivered;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Output;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command-line arguments that select what to retry or discard: either IDs or {@code --all}. */
final class Selection {

  @Parameters(paramLabel = "ID", arity = "0..*", description = "IDs from the list.")
  private List<String> ids = new ArrayList<>();

  @Option(names = "--all", description = "Everything in the list.")
  private boolean all;

  private boolean hasMissing;

  /**
   * Whether {@code --all} is given. Throws a usage error if the command line has both IDs and
   * {@code --all}, or neither.
   */
  boolean isAll() {
    if (all != ids.isEmpty()) {
      throw CommandException.usage("Give either IDs or --all", "the list command shows the IDs");
    }
    return all;
  }

  List<String> ids() {
    return ids.stream().map(Selection::normalize).distinct().toList();
  }

  /**
   * Strips whitespace from an ID, and converts a UUID to lower case. An ID that is not a UUID keeps
   * its case, because it contains a topic name or an LSN.
   */
  static String normalize(String id) {
    return isUuid(id.strip()) ? id.strip().toLowerCase(Locale.ROOT) : id.strip();
  }

  static boolean isUuid(String id) {
    return id.matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");
  }

  /**
   * Reports each ID on the command line that is missing from {@code found}, which has the IDs of
   * the events that are in the expected {@code state}, such as "parked". The command still changes
   * the other events, so that an interrupted run can be repeated.
   */
  void reportMissing(Collection<String> found, String state, Output output) {
    List<String> missing = ids().stream().filter(id -> !found.contains(id)).toList();
    hasMissing = !missing.isEmpty();
    if (hasMissing) {
      output.error(
          "Skipped what is not %s: %s. [Hint: the list command shows the IDs; these may have been delivered, or an earlier run may have retried or discarded them]"
              .formatted(state, String.join(", ", missing)));
    }
  }

  /** Returns a failure if {@link #reportMissing} has reported an ID. */
  ExitCode exitCode() {
    return hasMissing ? ExitCode.FINDINGS : ExitCode.OK;
  }
}
