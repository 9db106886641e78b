package org.outboxconnect.operations.internal.doctor;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.outboxconnect.contract.internal.Resources;
import org.outboxconnect.diagnosis.internal.rules.FindingKind;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Output;

/**
 * Lists the rules of {@code outboxctl doctor}, which are in the resource {@code rules.txt}. This
 * class also validates the rule names that the user passes to {@code --ignore}. That option also
 * accepts the names of the rules of {@code outboxctl config check}.
 */
final class RuleList {

  /** One line of {@code rules.txt}, which describes one rule. */
  record Rule(String rule, String scope, String meaning) {}

  private RuleList() {}

  static ExitCode print(Output output) {
    output.table("rules", rules());
    output.message("With --connect, doctor also applies the rules of `outboxctl config check`.");
    output.message(
        "It also applies the monitor's rules that need no history, as advice. Such a rule has the name of its finding, with hyphens, as in publish-errors.");
    return ExitCode.OK;
  }

  /**
   * Warns about each name in {@code --ignore} that is not a rule. An unknown name is not an error,
   * because a script that ignores a rule must keep working if that rule is removed.
   */
  static void warnOfUnknown(Set<String> ignored, Output output) {
    Set<String> unknown = new TreeSet<>(ignored);
    rules().forEach(known -> unknown.remove(known.rule()));
    Resources.text(RuleList.class, "connector-rules.txt").lines().forEach(unknown::remove);
    Stream.of(FindingKind.values()).map(FindingKind::rule).forEach(unknown::remove);
    for (String name : unknown) {
      output.warning(
          "--ignore [%s] has no effect, because no rule has that name. [Hint: copy the name from the finding, or see --list-rules]"
              .formatted(name));
    }
  }

  private static List<Rule> rules() {
    return Resources.text(RuleList.class, "rules.txt")
        .lines()
        .map(line -> line.split(" \\| ", 3))
        .map(cells -> new Rule(cells[0], cells[1], cells[2]))
        .toList();
  }
}
