package org.outboxconnect.operations.internal.undelivered;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Plan;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command-line arguments that select what to retry or discard: either IDs or {@code --all}. */
final class Selection {

  @Parameters(paramLabel = "ID", arity = "0..*", description = "IDs from the list.")
  private List<String> ids = new ArrayList<>();

  @Option(names = "--all", description = "Everything in the list.")
  private boolean all;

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
   * Warns about each ID on the command line that is missing from {@code found}. {@code found} has
   * the IDs of the events that are in the expected {@code state}, such as "parked". A missing ID is
   * not an error, because an earlier run of the command may already have retried or discarded that
   * event.
   */
  void warnOfMissing(Collection<String> found, String state, Plan plan) {
    ids().stream()
        .filter(id -> !found.contains(id))
        .forEach(id -> plan.warn("%s is not %s, and is skipped.".formatted(id, state)));
  }
}
