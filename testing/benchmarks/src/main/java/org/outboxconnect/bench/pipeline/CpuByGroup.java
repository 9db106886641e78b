package org.outboxconnect.bench.pipeline;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.outboxconnect.stack.EmbeddedStack;

/**
 * CPU time per event for groups of threads, from the first event of a backlog to its last, as Linux
 * accounts for it. Nothing is attached to the measured processes.
 */
final class CpuByGroup implements LongConsumer {

  /** The whole process that relays: the sum of the groups from coordinator to other. */
  static final String WORKER = "worker";

  static final String WALSENDER = "walsender";
  static final String BROKER = "broker";

  private static final List<String> GROUPS =
      List.of(WORKER, "coordinator", "task", "producer", "gc", "jit", "other", WALSENDER, BROKER);

  /** By the start of a thread's name, of which Linux keeps 15 characters. */
  private static final Map<String, String> GROUP_BY_PREFIX =
      Map.of(
          "debezium-",
          "coordinator",
          "bare-reader",
          "coordinator",
          "task-thread",
          "task",
          "kafka-producer",
          "producer",
          "GC Thread",
          "gc",
          "G1 ",
          "gc",
          "VM Thread",
          "gc",
          "C1 Compiler",
          "jit",
          "C2 Compiler",
          "jit");

  private final EmbeddedStack stack;
  private final long workerPid;
  private Map<Path, Usage> first = Map.of();
  private long events;

  CpuByGroup(EmbeddedStack stack, long workerPid) {
    this.stack = stack;
    this.workerPid = workerPid;
  }

  @Override
  public void accept(long sequence) {
    if (events++ == 0) {
      first = threads();
    }
  }

  /** Call this as soon as the last event has arrived. */
  Map<String, Double> microsPerEvent() {
    Map<String, Double> micros = new LinkedHashMap<>();
    GROUPS.forEach(group -> micros.put(group, 0.0));
    threads()
        .forEach(
            (thread, usage) -> {
              Usage before = first.get(thread);
              double used = (usage.nanos() - (before == null ? 0 : before.nanos())) / 1e3 / events;
              micros.merge(usage.group(), used, Double::sum);
              if (!usage.group().equals(WALSENDER) && !usage.group().equals(BROKER)) {
                micros.merge(WORKER, used, Double::sum);
              }
            });
    return micros;
  }

  private Map<Path, Usage> threads() {
    Map<Path, Usage> threads = new HashMap<>();
    add(threads, workerPid, CpuByGroup::group);
    add(threads, stack.broker().pid(), name -> BROKER);
    ProcessHandle.of(stack.postgres().pid())
        .orElseThrow()
        .descendants()
        .map(ProcessHandle::pid)
        .filter(pid -> read(Path.of("/proc/" + pid, "cmdline")).contains(WALSENDER))
        .forEach(pid -> add(threads, pid, name -> WALSENDER));
    return threads;
  }

  private static void add(Map<Path, Usage> threads, long pid, UnaryOperator<String> groupOfName) {
    try (Stream<Path> folders = Files.list(Path.of("/proc/" + pid, "task"))) {
      for (Path thread : folders.toList()) {
        String nanos = read(thread.resolve("schedstat")).split(" ", 2)[0];
        if (!nanos.isEmpty()) {
          String group = groupOfName.apply(read(thread.resolve("comm")));
          threads.put(thread, new Usage(group, Long.parseLong(nanos)));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String group(String threadName) {
    return GROUP_BY_PREFIX.entrySet().stream()
        .filter(prefix -> threadName.startsWith(prefix.getKey()))
        .map(Map.Entry::getValue)
        .findAny()
        .orElse("other");
  }

  /** Returns an empty text for a thread that has ended. */
  static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException ended) {
      return "";
    }
  }

  private record Usage(String group, long nanos) {}
}
