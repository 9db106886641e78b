package org.outboxconnect.monitor.internal.command;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.monitor.internal.config.MonitorConfig;

/** Commands without servers: each poll brings the next of these statuses, the last one stays. */
final class FakePrograms extends Program {

  private final List<MonitorStatus> statuses;
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  final Map<String, String> environment = new HashMap<>();
  final List<MonitorConfig> polled = new ArrayList<>();
  MonitorConfig served;
  boolean terminal;
  boolean full;
  boolean closed;
  private int next;

  FakePrograms(MonitorStatus... statuses) {
    this.statuses = List.of(statuses);
    environment.put("OUTBOX_MONITOR_SERVERS_0_NAME", "orders");
    environment.put("OUTBOX_MONITOR_SERVERS_0_URL", "jdbc:postgresql://db/orders");
    environment.put("OUTBOX_MONITOR_SERVERS_0_USER", "monitor");
    environment.put("OUTBOX_MONITOR_SERVERS_0_PASSWORD", "hunter2");
  }

  int run(String... arguments) {
    Console console =
        new Console(full ? fullDisk() : stream(out), stream(err), environment, terminal);
    return new Main(console, this).execute(arguments);
  }

  private static PrintStream fullDisk() {
    OutputStream full =
        new OutputStream() {
          @Override
          public void write(int one) throws IOException {
            throw new IOException("No space left on device");
          }
        };
    return new PrintStream(full, false, StandardCharsets.UTF_8);
  }

  private static PrintStream stream(ByteArrayOutputStream bytes) {
    return new PrintStream(bytes, true, StandardCharsets.UTF_8);
  }

  String out() {
    return out.toString(StandardCharsets.UTF_8);
  }

  String err() {
    return err.toString(StandardCharsets.UTF_8);
  }

  @Override
  int poll(MonitorConfig config, int polls, Report report) throws InterruptedException {
    polled.add(config);
    try {
      return report.print(() -> statuses.get(Math.min(next++, statuses.size() - 1)));
    } finally {
      closed = true;
    }
  }

  @Override
  int serve(MonitorConfig config, Console console) {
    served = config;
    return ExitCode.GOOD;
  }
}
