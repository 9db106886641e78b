package org.outboxconnect.monitor.internal.command;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.monitor.internal.config.MonitorConfig;
import org.outboxconnect.monitor.internal.config.ServerConfig;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The monitor's {@code check} command. It polls the database servers twice, and reports the result
 * as a Nagios plugin does, with one line of output and an exit code.
 */
@Command(
    name = "check",
    description = {"Poll twice, print one line and exit, as a Nagios plugin.", ""},
    footer = {
      "",
      "Exit codes: 0 OK, 1 WARNING, 2 CRITICAL (including a failed connection or login), 3 UNKNOWN."
          + " Trends that take longer than --sample, such as WAL growth, need the run command."
          + " This command writes nothing, restarts no task and sends no alert."
    })
final class CheckCommand extends PollCommand {

  @Option(names = "--server", paramLabel = "NAME", description = "Check only this server.")
  private @Nullable String server;

  @Option(names = "--slot", paramLabel = "NAME", description = "Check only this slot.")
  private @Nullable String slot;

  @Option(
      names = "--sample",
      paramLabel = "TIME",
      defaultValue = "5s",
      converter = Seconds.class,
      description = "Time between the two polls. Default: ${DEFAULT-VALUE}.")
  private Duration sample = Duration.ofSeconds(5);

  @Override
  int execute(Main parent) throws InterruptedException {
    MonitorConfig all = parent.settings();
    MonitorConfig config = readOnly(all, sample, name -> server == null || server.equals(name));
    if (config.servers().isEmpty()) {
      throw parent.wrong(
          "Unknown server [%s]; the configured servers are %s."
              .formatted(server, all.servers().stream().map(ServerConfig::name).toList()));
    }
    return parent.program().poll(config, 2, status -> print(status.get(), config, parent));
  }

  private int print(MonitorStatus status, MonitorConfig config, Main parent) {
    CheckReport report = CheckReport.of(status, config.thresholds(), slot);
    parent.console().out().println(report.line());
    return report.state().exitCode();
  }
}
