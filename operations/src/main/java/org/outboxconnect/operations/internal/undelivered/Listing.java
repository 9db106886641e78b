package org.outboxconnect.operations.internal.undelivered;

import java.util.List;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Output;
import picocli.CommandLine.Option;

/** The option {@code --limit} of the list commands, and the code that prints their rows. */
final class Listing {

  @Option(names = "--limit", paramLabel = "N", description = "The most rows to show. Default: 100.")
  private int limit = 100;

  /**
   * Returns the number of rows to fetch. The number is one higher than {@code --limit}, so that
   * {@link #print} can tell whether there are further rows.
   */
  long fetchSize() {
    if (limit < 1) {
      throw CommandException.usage("--limit is less than 1", "give a positive number");
    }
    return limit + 1L;
  }

  ExitCode print(Output output, String name, List<? extends Record> rows, String ifEmpty) {
    boolean more = rows.size() >= fetchSize();
    output.table(name, more ? rows.subList(0, limit) : rows);
    output.field("truncated", more);
    if (more || rows.isEmpty()) {
      output.message(more ? "There are more. [Hint: raise --limit]" : ifEmpty);
    }
    return ExitCode.OK;
  }
}
