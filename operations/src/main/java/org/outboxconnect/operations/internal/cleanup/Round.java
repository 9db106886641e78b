package org.outboxconnect.operations.internal.cleanup;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Failures;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.storeadmin.internal.StoreAdminException;

/**
 * Holds and runs the jobs of one round of {@code outboxctl cleanup}, such as deleting an outbox's
 * expired rows. If a job fails, the other jobs still run.
 */
final class Round {

  /** The action of a job, which returns the number of rows that it deleted. */
  @FunctionalInterface
  interface Work {
    long run() throws SQLException;
  }

  private record Job(String table, String description, Work work) {}

  record Result(String table, String outcome, long rows) {}

  /** The steps, notes and warnings of this round, for the user to confirm. */
  final Plan plan;

  private final Context context;
  private final Output output;
  private final List<Job> jobs = new ArrayList<>();

  private final List<Result> results = new ArrayList<>();
  private final List<String> completed = new ArrayList<>();
  private ExitCode exitCode = ExitCode.OK;

  Round(Context context) {
    this.plan = new Plan(context);
    this.context = context;
    this.output = context.output();
  }

  void add(String table, String description, Work work) {
    Job job = new Job(table, description, work);
    jobs.add(job);
    plan.step(description, () -> run(job));
  }

  /** Skips a job that the user has asked for, so that the round fails. */
  void refuse(String reason) {
    plan.warn(reason);
    exitCode = ExitCode.FINDINGS;
  }

  void run() {
    jobs.forEach(this::run);
  }

  private void run(Job job) {
    try {
      long rows = job.work().run();
      results.add(new Result(job.table(), "deleted", rows));
      completed.add(job.description());
      output.field("results", results);
      if (rows > 0) {
        output.message("%s: deleted %d rows.".formatted(job.table(), rows));
      }
    } catch (SQLException | CommandException | StoreAdminException failure) {
      CommandException explained = Failures.explain(failure, context);
      output.error(job.table() + ": " + explained.toLine());
      exitCode = explained.exitCode();
    }
  }

  /**
   * Sets the output field {@code completed} to the jobs that succeeded. Call it after the {@link
   * #plan} has been applied.
   *
   * <p>The plan writes the same field, but with a wrong value. This class catches the exception of
   * a failed job, so the plan does not see the failure, and lists that job as completed too. This
   * method overwrites the plan's value.
   */
  void reportCompleted() {
    output.field("completed", completed);
  }

  ExitCode exitCode() {
    return exitCode;
  }
}
