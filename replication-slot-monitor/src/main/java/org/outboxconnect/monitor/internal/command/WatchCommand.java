package org.outboxconnect.monitor.internal.command;

import java.io.PrintStream;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;
import org.outboxconnect.monitor.internal.config.MonitorConfig;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The monitor's {@code watch} command, which shows a table of the slots in a terminal and refreshes
 * it periodically.
 */
@Command(
    name = "watch",
    description = {"Show a refreshing status table until Ctrl-C.", ""},
    footer = {
      "",
      "If the output is not a terminal, the tables are appended without colours. NO_COLOR also"
          + " disables colours. This command writes nothing, restarts no task and sends no alert."
    })
final class WatchCommand extends PollCommand {

  /** The ANSI sequence that moves the cursor to the top left corner and clears the screen. */
  private static final String CLEAR = "\u001b[H\u001b[2J";

  @Option(
      names = "--interval",
      paramLabel = "TIME",
      defaultValue = "5s",
      converter = Seconds.class,
      description = "Poll interval. Default: ${DEFAULT-VALUE}.")
  private Duration interval = Duration.ofSeconds(5);

  @Option(names = "--once", description = "Print one table. Exit with 1 if a poll failed.")
  private boolean once;

  @Override
  int execute(Main parent) throws InterruptedException {
    MonitorConfig config = readOnly(parent.settings(), interval, server -> true);
    return parent.program().poll(config, once ? 2 : 1, status -> show(status, parent.console()));
  }

  private int show(Supplier<MonitorStatus> current, Console console) throws InterruptedException {
    WatchTable table = new WatchTable(console.coloured());
    MonitorStatus status = current.get();
    while (print(table.render(status), console) && !once) {
      TimeUnit.NANOSECONDS.sleep(interval.toNanos());
      status = current.get();
    }
    return status.servers().stream().allMatch(ServerStatus::isUp)
        ? ExitCode.GOOD
        : ExitCode.NOT_READ;
  }

  /** Prints the table, and returns false once the output can no longer be written. */
  private static boolean print(String table, Console console) {
    PrintStream out = console.out();
    out.println(console.terminal() ? CLEAR + table : table);
    return !out.checkError();
  }
}
