package org.outboxconnect.bench.pipeline;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * The CPU time of PostgreSQL's processes since this was created. It omits autovacuum and the
 * checkpointer, which mostly work on the backlogs of earlier runs.
 */
final class DatabaseCpu {

  private final ProcessHandle server;
  private final Map<Long, Long> first;

  DatabaseCpu(long serverPid) {
    this.server = ProcessHandle.of(serverPid).orElseThrow();
    this.first = nanosByProcess();
  }

  double micros() {
    return nanosByProcess().entrySet().stream()
        .mapToDouble(
            process -> (process.getValue() - first.getOrDefault(process.getKey(), 0L)) / 1e3)
        .sum();
  }

  private Map<Long, Long> nanosByProcess() {
    Map<Long, Long> times = new HashMap<>();
    for (ProcessHandle process : server.descendants().toList()) {
      Path folder = Path.of("/proc/" + process.pid());
      String title = CpuByGroup.read(folder.resolve("cmdline"));
      String nanos = CpuByGroup.read(folder.resolve("schedstat")).split(" ", 2)[0];
      if (!nanos.isEmpty() && !title.contains("autovacuum") && !title.contains("checkpointer")) {
        times.put(process.pid(), Long.parseLong(nanos));
      }
    }
    return times;
  }
}
