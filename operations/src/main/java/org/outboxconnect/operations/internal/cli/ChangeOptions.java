package org.outboxconnect.operations.internal.cli;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/**
 * Declares the options {@code --dry-run} and {@code --yes} for a command that changes something.
 * This class also applies the command's {@link Plan}, which is the list of its intended changes.
 */
public final class ChangeOptions {

  @Option(names = "--dry-run", order = 90, description = "Show the plan and change nothing.")
  private boolean dryRun;

  @Option(
      names = {"-y", "--yes"},
      order = 91,
      description = "Apply the plan without asking.")
  private boolean yes;

  // The descriptions of the steps that have been shown, and of the steps that have been completed.
  // Both lists cover all plans that the command has applied so far. A command has a second plan if
  // it can determine some steps only after its first plan has run.
  private final List<String> shown = new ArrayList<>();
  private final List<String> completed = new ArrayList<>();

  /** Creates the options. */
  public ChangeOptions() {}

  /** Whether {@code --dry-run} is given, so that nothing may be changed. */
  public boolean isDryRun() {
    return dryRun;
  }

  /**
   * Shows the plan, asks for confirmation, and runs its steps in order.
   *
   * @return true if any step of this plan, or of an earlier plan of the command, has run; false if
   *     there was nothing to apply, or if this is a dry run
   * @throws CommandException if the user declines
   */
  public boolean apply(Plan plan) throws Exception {
    Context context = plan.context();
    Output output = context.output();
    show(plan, output);
    reportCompleted(output);
    if (plan.isEmpty() && !completed.isEmpty()) {
      return true;
    } else if (plan.isEmpty() || dryRun) {
      output.message(plan.isEmpty() ? "Nothing to do." : "Dry run: nothing was changed.");
      return false;
    }
    if (!yes) {
      confirm(context.terminal());
    }
    for (int done = 0; done < plan.steps.size(); done++) {
      run(plan.steps, done, context);
    }
    return true;
  }

  private void run(List<Plan.Step> steps, int done, Context context) throws Exception {
    Output output = context.output();
    Plan.Step step = steps.get(done);
    if (steps.size() > 1) {
      output.message("Step %d of %d…".formatted(done + 1, steps.size()));
    }
    try {
      context.runWatched(step.action());
    } catch (Exception failure) {
      output.field("failed_step", step.description());
      if (done > 0) {
        output.message(
            "Applied the first %d of %d steps, which remain in effect. Step %d did not finish: %s."
                .formatted(done, steps.size(), done + 1, step.description()));
      }
      throw failure;
    }
    completed.add(step.description());
    reportCompleted(output);
  }

  private void reportCompleted(Output output) {
    output.field("applied", !completed.isEmpty());
    output.field("completed", completed);
  }

  private void show(Plan plan, Output output) {
    plan.notes.forEach(output::message);
    plan.steps.forEach(step -> shown.add(step.description()));
    output.field("plan", shown);
    if (!plan.isEmpty()) {
      output.message("Plan:");
    }
    for (int i = 0; i < plan.steps.size(); i++) {
      output.message("  %d. %s".formatted(i + 1, plan.steps.get(i).description()));
    }
    plan.warnings.forEach(output::warning);
  }

  private void confirm(Terminal terminal) throws IOException {
    String nothing = completed.isEmpty() ? "Nothing" : "Nothing more";
    terminal.err().print("Apply this plan? [y/N] ");
    terminal.err().flush();
    String answer = terminal.in().readLine();
    if (answer == null) {
      terminal.err().println();
      throw CommandException.usage(
          "There is no input to confirm the plan. " + nothing + " was changed", "add --yes");
    }
    if (!answer.strip().matches("(?i)y|yes")) {
      throw CommandException.refused(nothing + " was changed", "");
    }
  }
}
