package org.outboxconnect.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.outboxconnect.stack.process.Wait;

/** A demo with {@code --keep-running}, on a thread of this JVM. */
final class RunningDemo {

  private static final Pattern JDBC_URL = Pattern.compile("JDBC_URL=(\\S+)");

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private final FutureTask<ExitCode> exitCode;
  private final Thread thread;

  RunningDemo(String options) {
    Demo demo =
        new Demo(
            DemoParts.sound(),
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8));
    exitCode = new FutureTask<>(() -> demo.run(("--keep-running " + options).split(" ", -1)));
    thread = new Thread(exitCode, "demo");
    thread.start();
  }

  /** Waits for the end of the run, and returns the commands that it printed. */
  List<String> awaitCommands() {
    Wait.require(
        "the demo to print its commands",
        Duration.ofMinutes(6),
        () -> exitCode.isDone() || err.toString(UTF_8).contains("Ctrl-C"));
    if (exitCode.isDone()) {
      throw new AssertionError("The demo exited: " + err.toString(UTF_8));
    }
    return err.toString(UTF_8).lines().filter(line -> line.contains("bin/java")).toList();
  }

  /** Connects to the demo's database as the service, at the address that the demo printed. */
  Connection connect() throws SQLException {
    String url = JDBC_URL.matcher(err.toString(UTF_8)).results().findFirst().orElseThrow().group(1);
    return DriverManager.getConnection(url, DemoDatabase.SERVICE, DemoStack.PASSWORD);
  }

  RunDemo stop() throws Exception {
    thread.interrupt();
    return new RunDemo(exitCode.get(2, TimeUnit.MINUTES), out.toString(UTF_8), err.toString(UTF_8));
  }
}
