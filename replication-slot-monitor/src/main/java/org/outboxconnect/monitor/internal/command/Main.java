package org.outboxconnect.monitor.internal.command;

import static java.util.Objects.requireNonNull;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.internal.lib.LibFolder;
import org.outboxconnect.monitor.internal.config.Arguments;
import org.outboxconnect.monitor.internal.config.ConfigException;
import org.outboxconnect.monitor.internal.config.ConfigLoader;
import org.outboxconnect.monitor.internal.config.MonitorConfig;
import org.outboxconnect.monitor.internal.config.ServerConfig;
import org.outboxconnect.monitor.internal.run.Monitor;
import org.outboxconnect.monitor.internal.run.StartException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** The command line of the monitor. */
@Command(
    name = "replication-slot-monitor",
    scope = ScopeType.INHERIT,
    mixinStandardHelpOptions = true,
    version = "replication-slot-monitor ${bundle:build.version}",
    sortOptions = false,
    abbreviateSynopsis = true,
    usageHelpWidth = 90,
    resourceBundle = "org.outboxconnect.monitor.internal.command.examples",
    subcommands = {CheckCommand.class, WatchCommand.class},
    description = {"Monitors PostgreSQL outboxes, replication slots and their connectors.", ""},
    commandListHeading = "%nCommands (default: run):%n",
    footer = {
      "",
      "PGHOST, PGPORT, PGUSER, PGDATABASE, PGPASSWORD, PGSSLMODE and ~/.pgpass supply what the URL"
          + " omits. OUTBOX_MONITOR_* variables override the configuration file.",
      "Exit codes: 0 success, 1 cannot listen or write the output, 2 invalid arguments or"
          + " configuration. The check command has its own."
    })
public final class Main implements Callable<Integer> {

  private static final String CHECK = "check";
  private static final Pattern MAY_HOLD_PASSWORD =
      Pattern.compile("://.*@|password=.", Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

  private final Console console;
  private final Program program;
  private List<String> secrets = List.of();

  // The options --connect and --connector are declared on methods that fill these two sets. If the
  // options were declared on the fields, picocli would discard the values given before the command
  // name. picocli finds the methods by reflection, which returns them in no fixed order. The two
  // options therefore set the attribute "order", which fixes their place in the help text.
  private final Set<String> connect = new LinkedHashSet<>();
  private final Set<String> connectors = new LinkedHashSet<>();

  @Spec private @Nullable CommandSpec spec;

  @Option(
      names = "--url",
      paramLabel = "URL",
      scope = ScopeType.INHERIT,
      description = "The database, as postgres://user@host:5432/database or a JDBC URL.")
  private @Nullable String url;

  @Option(
      names = "--connect",
      order = 1,
      paramLabel = "URL",
      scope = ScopeType.INHERIT,
      description = "REST URL of a Kafka Connect worker. Repeat for more workers.")
  void addWorkers(List<String> urls) {
    connect.addAll(urls);
  }

  @Option(
      names = "--connector",
      order = 2,
      paramLabel = "NAME",
      scope = ScopeType.INHERIT,
      description =
          "A connector to monitor. Repeatable. Default: those whose settings name the database.")
  void addConnectors(List<String> names) {
    connectors.addAll(names);
  }

  @Option(
      names = {"-c", "--config"},
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "YAML configuration file.")
  private @Nullable Path config;

  @Option(
      names = "--check-config",
      scope = ScopeType.INHERIT,
      description = "Validate the configuration and exit.")
  private boolean checkConfig;

  Main(Console console, Program program) {
    this.console = console;
    this.program = program;
  }

  /**
   * Runs the program and exits the JVM.
   *
   * @param arguments the command line
   */
  public static void main(String[] arguments) {
    Locale.setDefault(Locale.ROOT); // Keeps localized words and digits out of the output.
    System.getProperties().putIfAbsent("org.slf4j.simpleLogger.defaultLogLevel", "off");
    if (!LibFolder.runsAgain(Main.class, arguments)) {
      System.exit(new Main(Console.system(), new Program()).execute(arguments));
    }
  }

  /** Runs a command line, prints its output and returns the exit code. It does not exit the JVM. */
  int execute(String... arguments) {
    CommandLine line = commandLine();
    boolean check = Arrays.asList(arguments).contains(CHECK);
    line.setParameterExceptionHandler((fault, all) -> usage(fault, check));
    line.setExecutionExceptionHandler((fault, command, result) -> failed(fault, check));
    secrets = Arrays.stream(arguments).filter(MAY_HOLD_PASSWORD.asPredicate()).toList();
    int code = line.execute(arguments);
    return console.out().checkError() ? notPrinted(code, check) : code;
  }

  /**
   * Returns the exit code for a command that could not write its result to stdout. That exit code
   * never indicates success, even if the command itself succeeded.
   */
  private int notPrinted(int code, boolean check) {
    if (!check) {
      return Math.max(code, ExitCode.NOT_PRINTED);
    }
    CheckReport report = CheckReport.unknown("Cannot write the result to stdout");
    console.err().println(report.line());
    return report.state().exitCode();
  }

  CommandLine commandLine() {
    return new CommandLine(this)
        .setOut(new PrintWriter(console.out(), true, StandardCharsets.UTF_8))
        .setErr(new PrintWriter(console.err(), true, StandardCharsets.UTF_8));
  }

  private int usage(ParameterException fault, boolean check) {
    String name = fault.getCommandLine().getCommandSpec().qualifiedName();
    String message = fault.getMessage();
    if (fault instanceof UnmatchedArgumentException unmatched) {
      // Quote only the name of an unknown option. Any other unmatched text may be a password, as in
      // "--password secret".
      String first = unmatched.getUnmatched().stream().findFirst().orElse("");
      message =
          first.startsWith("-")
              ? "Unknown option %s.".formatted(first.replaceFirst("(?s)^(--[\\w-]*|-.).*", "$1"))
              : "Unexpected argument. The commands are run, check and watch; a URL needs --url.";
    }
    return refuse(message + " [Hint: %s --help]".formatted(name), check);
  }

  private int failed(Exception fault, boolean check) throws Exception {
    if (fault instanceof ConfigException || fault instanceof StartException) {
      return refuse(requireNonNull(fault.getMessage()), check);
    }
    if (fault instanceof InterruptedException) {
      return ExitCode.GOOD; // The user has interrupted the watch command, which is its normal end.
    }
    if (check) {
      return refuse("The check failed: " + fault, true);
    }
    throw fault;
  }

  /**
   * Prints why a command cannot run, and returns the exit code. The message normally goes to
   * stderr. The {@code check} command runs as a Nagios plugin, so its message goes to stdout as one
   * line, where Nagios reads it.
   */
  private int refuse(String message, boolean check) {
    String why = masked(message);
    if (!check) {
      console.err().println(why);
      return ExitCode.USAGE;
    }
    CheckReport report = CheckReport.unknown(why);
    console.out().println(report.line());
    return report.state().exitCode();
  }

  /**
   * Masks, in an error message, the command-line arguments that may contain a password. An error
   * can quote a whole argument, or only the value of an argument such as {@code --config=…}, so
   * this method searches for the value.
   */
  private String masked(String message) {
    String masked = message;
    for (String argument : secrets) {
      String value = argument.replaceFirst("^--?[\\w-]+=", "");
      // Also mask the value with repeated slashes collapsed, because a URL that was parsed as a
      // file path appears in that form in an error message.
      masked = masked.replace(value, "…").replace(value.replaceAll("/+", "/"), "…");
    }
    return masked;
  }

  /** Executes {@code run}, which is the default if no command is given. */
  @Override
  public Integer call() {
    return run();
  }

  @Command(description = "Poll, alert, and serve the status page, metrics and JSON until SIGTERM.")
  int run() {
    return checkConfig ? validate() : program.serve(settings(), console);
  }

  boolean onlyValidates() {
    return checkConfig;
  }

  int validate() {
    MonitorConfig valid = settings();
    Monitor.check(valid);
    console
        .out()
        .printf(
            "The configuration is valid: servers %s, connect-clusters %d, webhooks %d%n",
            valid.servers().stream().map(ServerConfig::name).toList(),
            valid.connectClusters().size(),
            valid.webhooks().size());
    return ExitCode.GOOD;
  }

  MonitorConfig settings() {
    Arguments options = new Arguments(url, List.copyOf(connect), List.copyOf(connectors));
    return ConfigLoader.load(config, console.environment(), options, checkConfig);
  }

  Console console() {
    return console;
  }

  Program program() {
    return program;
  }

  ParameterException wrong(String message) {
    return new ParameterException(requireNonNull(spec).commandLine(), message);
  }
}
