package org.outboxconnect.monitor.command;

import java.io.PrintStream;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.monitor.config.MonitorConfig;
import org.outboxconnect.monitor.status.MonitorStatus;
import org.outboxconnect.monitor.status.ServerStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Shows the slots in a terminal. */
@Command(
    name = "watch",
    versionProvider = Version.class,
    sortOptions = false,
    usageHelpWidth = 90,
    description = {"Shows the slots as a table that refreshes, until Ctrl-C.", ""},
    footer = {
      "",
      "Where the output is no terminal the tables follow one another, without colours; NO_COLOR",
      "takes the colours away. Nothing is written, restarted or posted."
    })
final class WatchCommand extends LookingCommand {

  /** To the top left corner, and away with all that stands below. */
  private static final String CLEAR = "\u001b[H\u001b[2J";

  @Option(
      names = "--interval",
      paramLabel = "TIME",
      defaultValue = "5s",
      converter = Seconds.class,
      description = "Time between two looks; default ${DEFAULT-VALUE}.")
  private Duration interval = Duration.ofSeconds(5);

  @Option(names = "--once", description = "Show one table and exit, with 1 if a server failed.")
  private boolean once;

  @Override
  int look(Main parent) throws InterruptedException {
    MonitorConfig config = parent.settings();
    MonitorConfig looking =
        OnlyLooking.of(config, interval, config.servers(), config.connectClusters());
    try (Polling polling = parent.programs().poll(looking)) {
      MonitorStatus first = await(polling, once ? 2 : 1, interval);
      show(first, polling, parent.console());
      boolean allRead = first.servers().stream().allMatch(ServerStatus::isUp);
      return once && !allRead ? ExitCode.NOT_READ : ExitCode.GOOD;
    }
  }

  private void show(MonitorStatus first, Polling polling, Console console)
      throws InterruptedException {
    WatchTable table = new WatchTable(console.coloured());
    boolean taken = print(table.render(first), console);
    while (!once && taken) {
      TimeUnit.NANOSECONDS.sleep(interval.toNanos());
      taken = print(table.render(polling.status()), console);
    }
  }

  /** False once nobody takes the output any more. */
  private static boolean print(String table, Console console) {
    PrintStream out = console.out();
    out.println(console.terminal() ? CLEAR + table : table);
    return !out.checkError();
  }
}
