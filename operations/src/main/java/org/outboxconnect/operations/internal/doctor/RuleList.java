package org.outboxconnect.operations.internal.doctor;

import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.outboxconnect.contract.internal.Resources;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Output;
import picocli.CommandLine.Option;

/**
 * The rules of {@code status} and {@code doctor}, which are in the resource {@code rules.txt}, and
 * the option {@code --ignore} as a picocli mixin. That option also accepts the names of the rules
 * of {@code outboxctl config check}.
 */
public final class RuleList {

  /** The name that {@code parked-events} has on stores other than PostgreSQL. */
  static final String EVENTS_PARKED = "events-parked";

  @Option(
      names = "--ignore",
      paramLabel = "RULE",
      split = ",",
      description = "Rules whose findings you accept.")
  private Set<String> ignored = new HashSet<>();

  /** One line of {@code rules.txt}, which describes one rule. */
  record Rule(String rule, String scope, String meaning) {}

  /** Creates the option. */
  public RuleList() {}

  /** Whether {@code --ignore} exempts the rule, under any of its names. */
  public boolean ignores(String rule) {
    return ignored.contains(rule) || !Collections.disjoint(ignored, aliases(rule));
  }

  static List<String> aliases(String rule) {
    List<String> names = List.of(EVENTS_PARKED, Condition.EVENTS_PARKED.rule());
    return names.contains(rule)
        ? names.stream().filter(name -> !name.equals(rule)).toList()
        : List.of();
  }

  static ExitCode print(Output output) {
    output.table("rules", rules());
    output.message("With --connect, doctor also applies the rules of `outboxctl config check`.");
    output.message(
        "It also applies the monitor's rules that need no history. Such a rule has the name of its finding, with hyphens, as in publish-errors.");
    return ExitCode.OK;
  }

  /**
   * Warns about each name in {@code --ignore} that is not a rule. An unknown name is not an error,
   * because a script that ignores a rule must keep working if that rule is removed.
   */
  public void warnOfUnknown(Output output) {
    Set<String> unknown = new TreeSet<>(ignored);
    rules().forEach(known -> unknown.remove(known.rule()));
    Resources.text(RuleList.class, "connector-rules.txt").lines().forEach(unknown::remove);
    Stream.of(Condition.values()).map(Condition::rule).forEach(unknown::remove);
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
