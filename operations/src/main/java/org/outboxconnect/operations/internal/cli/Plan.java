package org.outboxconnect.operations.internal.cli;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.operations.internal.server.Sql;

/**
 * The list of changes that a command intends to make. A command should derive its plan from the
 * current state of the servers. If the command is repeated, even after a crash, it then plans only
 * the changes that are still missing. {@link ChangeOptions#apply} runs the plan.
 */
public final class Plan {

  /** One change. */
  @FunctionalInterface
  public interface Action {
    /** Makes the change. */
    void run() throws Exception;
  }

  record Step(String description, Action action) {}

  final List<Step> steps = new ArrayList<>();
  final List<String> notes = new ArrayList<>();
  final List<String> warnings = new ArrayList<>();

  private final Context context;
  private final StringBuilder script =
      new StringBuilder("\\set ON_ERROR_STOP on\nSET client_encoding = 'UTF8';\n");

  /** Creates an empty plan. */
  public Plan(Context context) {
    this.context = context;
  }

  /**
   * Returns the command's context, which provides the clients for the servers that the plan
   * changes.
   */
  public Context context() {
    return context;
  }

  /**
   * Sets the search path of the database connection immediately, and appends the same statement to
   * the {@link #script}.
   */
  public void useSchema(String schema) throws SQLException {
    String sql = "SET search_path = " + Sql.identifier(schema) + ";";
    context.database().executeScript(sql);
    script.append(sql).append('\n');
  }

  /**
   * Adds a step that changes the database by running the given SQL statements. A statement that
   * fails may be retried, so each statement must be safe to run again after a failure.
   */
  public void sql(String description, List<String> statements) {
    sql(description, statements, () -> Sql.runWithRetries(context, statements));
  }

  /**
   * Adds a change of the database that is made by running {@code action}. The {@code printed}
   * statements are not run. They represent the change in the {@link #script}.
   */
  public void sql(String description, List<String> printed, Action action) {
    step(description, action);
    script.append("\n-- ").append(description.replaceAll("\\R", " ")).append('\n');
    printed.forEach(sql -> script.append(sql.strip()).append('\n'));
  }

  /** Returns the plan's database changes as a script for psql. */
  public String script() {
    return script.toString();
  }

  /**
   * Adds a step to the plan. The description is shown to the user. Write it as an imperative
   * without a full stop, such as "Create the slot".
   */
  public void step(String description, Action action) {
    steps.add(new Step(description, action));
  }

  /** Adds a fact that is shown before the steps. */
  public void note(String text) {
    notes.add(text);
  }

  /** Adds a warning that is shown just before the user is asked to confirm. */
  public void warn(String text) {
    warnings.add(text);
  }

  /** Whether there are no steps. */
  public boolean isEmpty() {
    return steps.isEmpty();
  }
}
